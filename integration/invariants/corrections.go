package invariants

import (
	"fmt"
	"strings"
)

func (o *Output) correction() bool {
	return o.Kind == Clean && o.Status() == "DRIFT" && Header(o.Record, "dedup-reason") == "correction"
}

// CorrectionsOnce checks: under on_drift: pass, each changed payload of a key's window is
// in clean exactly once.
func CorrectionsOnce(o *Observation) (faults []error) {
	type payload struct{ scope, value string }
	type change struct {
		payload
		key, window string
	}
	// Another copy may have been the correction, or may have opened a review item.
	excused := map[payload]bool{}
	for p, s := range o.Sent {
		if o.Gone[p] || s.Want.Code != "" || !s.Want.Pass {
			excused[payload{s.LedgerScope(), string(s.content())}] = true
		}
	}
	passed, due := map[change]*Output{}, map[change]Place{}
	for _, out := range o.Outputs {
		s := o.Sent[out.Origin]
		if s == nil || out.Status() != "DRIFT" {
			continue
		}
		c := change{payload{s.LedgerScope(), string(s.content())}, s.Want.Key, Header(out.Record, "dedup-first-seen-at")}
		switch before := passed[c]; {
		case out.correction() && before != nil:
			faults = append(faults, &Fault{Of: out.Origin, Err: fmt.Errorf("law 2: %s and %s are the same correction of %s %s", before, out, c.scope, c.key)})
		case out.correction():
			passed[c] = out
		case s.Want.Pass && !excused[c.payload]:
			due[c] = out.Origin
		}
	}
	for c, p := range due {
		if passed[c] == nil {
			faults = append(faults, &Fault{Of: p, Err: fmt.Errorf("law 3: %s changes %s %s, and no copy of it is in clean", p, c.scope, c.key)})
		}
	}
	return faults
}

// VersionsNamed checks: only a correction has dedup-version-of, and it is the dedup-id of the
// record that opened the window. A correction under a key from a header never lacks it.
func VersionsNamed(o *Observation) (faults []error) {
	type window struct{ scope, key, start string }
	windowOf := func(out *Output, s *Sent) window {
		return window{s.LedgerScope(), s.Want.Key, Header(out.Record, "dedup-first-seen-at")}
	}
	firsts := map[window]string{}
	for _, out := range o.Outputs {
		if s := o.Sent[out.Origin]; s != nil && out.Kind == Clean && out.Status() == "NEW" {
			firsts[windowOf(out, s)] = Header(out.Record, "dedup-id")
		}
	}
	for _, out := range o.Outputs {
		s := o.Sent[out.Origin]
		if s == nil {
			continue
		}
		got, want := Header(out.Record, "dedup-version-of"), ""
		if out.correction() {
			want = firsts[windowOf(out, s)]
			if want == "" || got == "" && !strings.HasPrefix(s.Want.Key, "hdr:") {
				continue // the first version has another key, or the key names no document
			}
		}
		if got != want {
			faults = append(faults, &Fault{Of: out.Origin, Err: fmt.Errorf("versions: %s has dedup-version-of %q, wanted %q", out, got, want)})
		}
	}
	return faults
}
