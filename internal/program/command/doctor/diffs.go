package doctor

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"dedupledger/internal/config"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

const areaDiff = "diff"

// originals says how long the first copies of one raw topic can still be read.
type originals struct {
	clean string        // the topic whose retention would extend that
	reach time.Duration // the longer retention of raw and clean
	need

	// tooShort is set if that ends before the window of a topic with documents.
	tooShort bool
}

// need is how long a raw topic's first copies are compared with later ones.
type need struct {
	window    Window
	documents bool // otherwise it has no bank accounts to check
}

// needsOf gives a listed topic, and one with a fixed scope, the window of its own keys. Those with a
// fixed scope are mostly streams. Any other may get the longest window.
func (p *checker) needsOf(set *rules.Set) func(raw string) need {
	_, longest := set.Windows()
	ofHub := need{window: Window{Length: longest.Value, At: longest.At.String()}, documents: mayHaveDocuments(p.Config)}

	return func(raw string) need {
		scope, fixed := p.router.FixedScope(raw)
		if _, listed := set.ID(raw); !listed && !fixed {
			return ofHub
		}
		if !fixed {
			scope = topics.Scope{Tenant: "any", Flow: "any"}
		}

		flow, known := set.FlowOn(raw, scope.String())
		if !known || len(flow.Extractors) == 0 {
			return need{window: ofHub.window}
		}
		d := flow.Decide(flow.Extractors[len(flow.Extractors)-1] + ":")
		return need{window: Window{Length: d.Window, At: d.WindowRule.Window.At.String()}}
	}
}

func (o originals) worseThan(other originals) bool {
	if o.tooShort != other.tooShort {
		return o.tooShort
	}
	if covers := o.reach >= o.window.Length; covers != (other.reach >= other.window.Length) {
		return !covers
	}
	return o.reach < other.reach
}

// worstOriginals looks at each raw topic for which kept has both retentions.
func worstOriginals(kept map[string]time.Duration, router *topics.Router, needOf func(raw string) need) (worst originals, found bool) {
	for _, raw := range slices.Sorted(maps.Keys(kept)) {
		clean, err := router.Clean(raw)
		if err != nil || !router.IsRaw(raw) {
			continue
		}
		keptInClean, known := kept[clean]
		if !known {
			continue
		}

		o := originals{clean: clean, reach: max(kept[raw], keptInClean), need: needOf(raw)}
		o.tooShort = o.documents && o.reach < o.window.Length
		if !found || o.worseThan(worst) {
			worst, found = o, true
		}
	}
	return worst, found
}

// mayHaveDocuments is false if a rule gives all flows the producers' own ID, as older files do.
func mayHaveDocuments(c *config.Config) bool {
	return !slices.ContainsFunc(c.Flows, func(r rules.Rule) bool {
		readsOwnID := slices.ContainsFunc(r.Extractors.Value, func(name string) bool {
			return slices.Contains([]string{msgkey.JSON, msgkey.Headers, msgkey.CE, msgkey.Content}, name)
		})
		return r.Match.Value == "*:*" && readsOwnID && r.Aliases.Set && len(r.Aliases.Value) == 0
	})
}

// judgeDiffs says for how much of the longest window an original can be read.
func judgeDiffs(needOf func(raw string) need, r *topics.Report, router *topics.Router, bootstrap string) (fs Findings) {
	kept := RawRetentions(r, func(string) bool { return true })
	worst, found := worstOriginals(kept, router, needOf)
	if !found {
		return nil // the topics' own findings say why
	}

	longest := worst.window
	caveat := lossCaveat(r.Settings[worst.clean])
	if worst.reach >= longest.Length {
		fs.add(OK, areaDiff, "", "originals can be compared for the whole of the longest window, %s (%s)%s", days(longest.Length), longest.At, caveat)
		return fs
	}
	extend := fmt.Sprintf("kafka-configs.sh --bootstrap-server %s --alter --entity-type topics --entity-name %s --add-config retention.ms=%d",
		bootstrap, worst.clean, longest.Length.Milliseconds())
	if worst.tooShort {
		fs.add(Warn, areaDiff, extend, "originals can be compared for %s of the longest window, %s (%s)%s: a later correction has no list of changes, "+
			"and its bank account is not checked. Keeping %s for the window takes about %.1f times its disk space",
			days(worst.reach), days(longest.Length), longest.At, caveat, worst.clean, float64(longest.Length)/float64(max(kept[worst.clean], time.Second)))
		return fs
	}
	fs.add(OK, areaDiff, "", "originals can be compared for %s of the longest window, %s (%s)%s; later only while duplicates has an identical copy. The retention of %s extends it: %s",
		days(worst.reach), days(longest.Length), longest.At, caveat, worst.clean, extend)
	return fs
}
