package rollout

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// shownFlows are named in a warning; the rest are counted.
const shownFlows = 5

// declaresMore reports whether some replaced rules lack one of the globs of --wrong-keys.
func declaresMore(history []rules.Replaced, wrong []string) bool {
	return slices.ContainsFunc(history, func(r rules.Replaced) bool { return len(r.WithWrong(wrong).Wrong) > len(r.Wrong) })
}

// warnOfResends notes the flows whose old keys no longer hold every resend. It refuses a glob
// that matches no live key, because a mistyped one would leave messages held.
func (c *change) warnOfResends(live []ledger.LiveKeys, changed []LostGroup) error {
	var content, wrong []string
	for _, g := range changed {
		if g.Scheme == msgkey.Content {
			content = append(content, ledger.Tenant(g.Scope)+":"+g.Flow)
		}
	}
	for _, glob := range c.wrong {
		matched, err := matchWrong(glob, live)
		if err != nil {
			return err
		}
		wrong = append(wrong, matched...)
	}
	const passes = "%s hold back no record that its new key tells apart, so a resend of a record from before the change can pass. " +
		"It stays SEEN only if its bytes are identical and its new key comes from its value"
	if len(content) > 0 {
		c.resends = append(c.resends, fmt.Sprintf(passes, "the replaced content keys of "+someOf(content)))
	}
	if len(wrong) > 0 {
		c.resends = append(c.resends, fmt.Sprintf(passes, "the wrong keys of "+someOf(wrong)))
	}
	return nil
}

// matchWrong returns the topics or scopes with live keys that a value of --wrong-keys names.
func matchWrong(glob string, live []ledger.LiveKeys) (matched []string, err error) {
	matches, err := rules.MatchScopes(glob)
	if err != nil {
		return nil, err
	}

	for _, k := range live {
		scope := ledger.Tenant(k.Scope) + ":" + k.Flow
		switch {
		case matches(scope):
			matched = append(matched, scope)
		case rules.NamesTopic(glob) && topics.Succeeds(k.Topic, glob):
			matched = append(matched, k.Topic)
		}
	}
	if len(matched) == 0 {
		return nil, fmt.Errorf("nothing was activated: --wrong-keys %s matches no tenant:flow or topic that has live keys", glob)
	}
	return matched, nil
}

// printIDs says what becomes of the earlier messages of a topic whose entry changes.
func (a *Activation) printIDs(w io.Writer) {
	if len(a.Groups) == 0 {
		return
	}

	_, _ = fmt.Fprintln(w, "Where a topic's ID changes, a changed copy of an earlier message is NEW.")
	if len(a.WrongKeys) == 0 {
		_, _ = fmt.Fprintf(w, "Until %s, a record with an earlier one's payload is held, even if its new ID differs.\n"+
			"If those are different messages, name the topic with --wrong-keys.\n", a.PreviousUntil.Format(time.RFC3339))
	}
}

// warnOfChangeStreams notes the Debezium flows that leave key version 3, whose keys hash row images.
func (c *change) warnOfChangeStreams(live []ledger.LiveKeys) {
	var flows []string
	for _, k := range live {
		if k.Scheme == msgkey.Debezium {
			flows = append(flows, ledger.Tenant(k.Scope)+":"+k.Flow)
		}
	}
	if was, _ := c.was.Version(); was == msgkey.Version3 && len(flows) > 0 {
		c.resends = append(c.resends, "stop the Debezium connectors of "+someOf(flows)+" cleanly, and let the filter catch up, before you activate. "+
			"A connector that repeats a change from before the activation can double it and those after it")
	}
}

func someOf(names []string) string {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if more := len(names) - shownFlows; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:shownFlows], ", "), more)
	}
	return strings.Join(names, ", ")
}
