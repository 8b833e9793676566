package rollout

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"dedupledger/internal/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
	"dedupledger/topics/msgkey"
)

const (
	// maxReplaced bounds the sets that are kept for one pattern, and so the extractions per record.
	maxReplaced = 8
	// maxStoredBytes keeps the activation's receipt within Kafka's default record size.
	maxStoredBytes = 900 << 10
	// clockMargin covers the difference between PostgreSQL's clock and a filter's.
	clockMargin = time.Hour
)

// change is an activation that is being prepared.
type change struct {
	ours  *KeyRules
	was   rules.KeyRules // nil if no keys need a look-up, or their rules cannot be read
	set   *rules.Set     // of was; nil if the ledger has no readable rules
	force bool
	risks []string // accepted by force

	usage   *ledger.Usage
	added   rules.Additions // to be listed in the new rules
	wrong   []string        // globs of the scopes whose old keys are wrong
	resends []string        // warnings of resends that replaced keys do not hold

	observedShared bool // as in rules.Replaced
}

// newChange reads the rules that are to be replaced.
func newChange(ours *KeyRules, active *ledger.Rules, force bool) (*change, error) {
	c := &change{ours: ours, force: force}
	switch {
	case active.Empty:
		return c, nil
	case active.Text == nil: // the ledger is older than stored rules
		c.was = ours.older[0].definition
		return c, nil
	}
	was, err := rules.ParseKeyRules(active.Text)
	if err == nil {
		c.set, err = was.Rules()
	}
	if err != nil {
		return c, c.risk(fmt.Sprintf("this release cannot read the active rules (%v), so resends of their keys can be NEW", err), "use the release that activated them")
	}
	c.was = was
	return c, nil
}

// risk refuses an activation that can let duplicates through, unless it is forced.
func (c *change) risk(what, remedy string) error {
	if !c.force {
		return fmt.Errorf("nothing was activated: %s; %s, or accept that with --force", what, remedy)
	}
	if !slices.Contains(c.risks, what) {
		c.risks = append(c.risks, what)
	}
	return nil
}

// checkReleases refuses while filters of older releases run, because they continue for two
// seconds after they are fenced. Their connections are named after a key version before 4.
func (c *change) checkReleases(ctx context.Context, l Activator) error {
	if c.set == nil {
		return nil
	}
	var fingerprints []string
	for v := msgkey.Version1; v < msgkey.Version4; v++ {
		fingerprints = append(fingerprints, c.was.At(v).Fingerprint())
	}
	n, err := l.FiltersWith(ctx, fingerprints)
	if err != nil || n == 0 {
		return err
	}
	return c.risk(fmt.Sprintf("%d filter(s) of an older release would go on for two seconds, and can pass a duplicate then", n), "upgrade or stop them first")
}

// stored returns the new rules with their history.
func (c *change) stored() (rules.KeyRules, error) {
	if c.was == nil {
		return c.ours.definition, nil
	}
	ours := c.ours.definition.WithAdded(c.added).WithUntypedUntil(c.was, c.lastExpiry())
	history, err := c.bound(c.history())
	for narrowed := false; err == nil; narrowed = true {
		all := ours.WithHistory(history)
		var text []byte
		if text, err = json.Marshal(all); err != nil || len(history) == 0 || len(text) <= maxStoredBytes && (narrowed || len(history) <= maxReplaced) {
			return all, err
		}
		if narrowed {
			oldest := &history[len(history)-1]
			err = c.forget(oldest, fmt.Sprintf("%d KiB of key rules", maxStoredBytes>>10), oldest.Scopes)
			history = history[:len(history)-1]
		}
		// Older releases apply a set to all scopes, so sets stay complete within their limits.
		for i, r := range history {
			history[i].Rules = r.Rules.For(r.Scopes...)
		}
	}
	return nil, err
}

// bound takes each pattern out of its oldest sets if it has too many. Other patterns keep theirs.
func (c *change) bound(history []rules.Replaced) ([]rules.Replaced, error) {
	sets := map[string][]rules.Replaced{}
	for i, r := range history {
		var kept, lost []string
		for _, p := range r.Scopes {
			sets[p] = append(sets[p], rules.Replaced{Rules: r.Rules, Scopes: []string{p}})
			if len(sets[p]) > maxReplaced && distinct(sets[p], c.ours.definition) > maxReplaced {
				lost = append(lost, p)
			} else {
				kept = append(kept, p)
			}
		}
		if history[i].Scopes = kept; lost != nil {
			if err := c.forget(&r, fmt.Sprintf("%d replaced sets of key rules for the same scopes", maxReplaced), lost); err != nil {
				return nil, err
			}
		}
	}
	return slices.DeleteFunc(history, func(r rules.Replaced) bool { return r.Scopes == nil }), nil
}

func (c *change) forget(r *rules.Replaced, limit string, patterns []string) error {
	return c.risk(fmt.Sprintf("the ledger keeps %s, so resends of the oldest keys of %s can be NEW", limit, someOf(patterns)), "wait until "+r.Until.Format(time.RFC3339))
}

// lastExpiry is when all keys from before this change have expired.
func (c *change) lastExpiry() time.Time {
	return c.usage.Expiry.Add(clockMargin).Truncate(time.Second)
}

// history returns the replaced rules after this change, newest first.
func (c *change) history() []rules.Replaced {
	history, changed := c.was.History(c.usage.At), c.was.Outdated(c.ours.definition)
	if !c.usage.Incomplete {
		changed = c.was.WithKeys(changed, c.usage.Scopes)
	}
	if len(changed) > 0 {
		history = slices.Insert(history, 0, rules.Replaced{
			Rules: c.was.WithAdded(rules.Additions{}).WithHistory(nil), Scopes: changed, ObservedShared: c.observedShared,
			At: c.usage.At, Until: c.lastExpiry(),
		})
	}
	for i := range history {
		history[i] = history[i].WithWrong(c.wrong)
	}
	return history
}

// distinct counts the sets of rules that the filter looks up beside the active ones. Going
// back to earlier rules adds none.
func distinct(history []rules.Replaced, active rules.KeyRules) int {
	sets := map[string]bool{}
	for _, r := range history {
		if was := r.Rules.For(r.Scopes...); len(was.Outdated(active.For(r.Scopes...))) > 0 {
			sets[fmt.Sprint(was.Fingerprint(), r.Scopes)] = true
		}
	}
	return len(sets)
}

// limits lists what the look-up of replaced keys does not cover in this change.
func (c *change) limits() (limits []string) {
	if c.was == nil {
		return nil
	}
	was, is := c.was.Outside(rules.ScopeFrom), c.ours.definition.Outside(rules.ScopeFrom)
	switch {
	case slices.Equal(was, is), c.keepsFixedScopes():
	case slices.Contains(slices.Concat(was, is), topics.ScopeFromTopic):
		limits = append(limits, "topics.scope_from changes to or from topic: a record that gets another scope is not looked up in its old one")
	default:
		limits = append(limits, "topics.scope_from changes: a record that gets another tenant is not looked up in its old one")
	}
	const moved = " changes: a record that gets another scope is not looked up in its old one"
	if c.movesRecords() {
		limits = append(limits, "topics.scopes"+moved)
	}
	if !slices.Equal(c.was.Outside(rules.TenantFromTopic), c.ours.definition.Outside(rules.TenantFromTopic)) {
		limits = append(limits, "topics.tenant_from_topic"+moved)
	}
	if c.was.Outside(rules.Avro) != nil && c.ours.definition.Outside(rules.Avro) == nil {
		limits = append(limits, "schema_registry.url is removed: keys that were taken from Avro values are not looked up")
	}
	return limits
}
