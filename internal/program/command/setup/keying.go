package setup

import (
	"context"
	"fmt"
	"slices"
	"time"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/config"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/program/command/doctor"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// RefusalError means that the flags do not fit the configuration.
type RefusalError string

func (e RefusalError) Error() string { return string(e) }

func refuse(format string, args ...any) error { return RefusalError(fmt.Sprintf(format, args...)) }

// keying gives the topics of --id their entries, in c and in a.
type keying struct {
	c      *config.Config
	a      *Addition
	wanted Wanted
	isNew  bool           // the file does not exist yet
	stored rules.KeyRules // the ledger's

	sampler *sampler

	answers    map[string]Wanted // the flags of the topics whose questions were answered
	isOutdated bool              // an answer came after run
	added      []string          // the topics that continue no entry

	wrongKeys []string // the topics whose present keys join records with different IDs
	replaced  []string // the filtered topics that get other keys
	changesID bool     // of a topic that had one, or has been filtered
}

func (k *keying) run(ctx context.Context, names []string, active ledger.Rules) (err error) {
	k.stored, _ = rules.ParseKeyRules(active.Text) // doctor reports rules that cannot be read
	k.sampler, err = openSampler(ctx, underLedger(k.c, active))
	if err != nil {
		return err
	}
	defer k.sampler.client.Close()
	k.sampler.readOffsets(ctx)

	for _, topic := range names {
		if err := k.add(ctx, topic); err != nil {
			return err
		}
	}
	return nil
}

// underLedger returns a copy of c in which preset: auto is resolved.
func underLedger(c *config.Config, active ledger.Rules) *config.Config {
	resolved := *c
	resolved.Flows = slices.Clone(c.Flows)
	if resolved.Preset == rules.PresetAuto {
		resolved.FollowLedger(active)
	}
	return &resolved
}

// add writes a topic's entry, unless the file has it.
func (k *keying) add(ctx context.Context, topic string) error {
	w := k.wantedFor(topic)
	k.sampler.id = w.ID
	found, err := k.sampler.read(ctx, topic)
	if err != nil {
		return fmt.Errorf("reading the latest records of %s: %w", topic, err)
	}
	if hasRule, err := k.hasFixedScope(topic, found); hasRule || err != nil {
		return err
	}

	was := k.former(topic)
	if was == nil {
		k.added = append(k.added, topic)
	}
	entry := w.entryFor(k.c, topic, was, found)
	if err := k.a.addHashIgnore(k.c, topic, entry, found, w.HashIgnore); err != nil {
		return err
	}
	written, isListed := k.c.Entry(topic)
	if isListed && written.Equal(entry) {
		return nil
	}
	if _, isStored := k.stored.Entries()[topic]; !isListed && !isStored {
		if err := k.spellOut(ctx, topic, &entry, found); err != nil {
			return err
		}
	}
	if err := k.extendPattern(topic, entry); err != nil {
		return err
	}
	if _, err := k.c.WithEntry(topic, entry); err != nil {
		return refuse("%s: %s", topic, err)
	}

	k.changesID = k.changesID || (isListed || found.filtered) && !sameKeys(written, entry, topic)
	if found.heldApart {
		k.wrongKeys = append(k.wrongKeys, topic)
	}
	k.a.list(k.c, topic, entry)
	return nil
}

// former also asks the ledger, because its keys stay if the file is new or has lost the entry.
func (k *keying) former(topic string) *rules.Entry {
	if _, listed := k.c.Entry(topic); listed {
		return k.wanted.formerEntry(k.c, topic)
	}
	if e, stored := k.stored.Entries()[topic]; stored {
		return &e
	}
	if scope, fixed := fixedScope(k.stored, topic); fixed && scope.Tenant == topics.DefaultTenant && len(k.sampler.offsets[topic]) > 0 {
		return &rules.Entry{Tenant: topics.TenantNone, Flow: scope.Flow}
	}
	return k.wanted.formerEntry(k.c, topic)
}

// hasFixedScope reports whether a topic has a fixed scope with a rule for this ID, as earlier releases
// wrote it. It fails if the rule has another ID.
func (k *keying) hasFixedScope(topic string, found *sample) (bool, error) {
	router, err := k.c.Router()
	if err != nil {
		return false, err
	}
	scope, fixed := router.FixedScope(topic)
	_, listed := k.c.Entry(topic)
	isUnused := k.c.Topics.Scopes[topic] == "" && !found.filtered && ruleWithKey(k.c, scope.String()) == nil
	if !fixed || listed || isUnused || k.isNew && k.c.Topics.Scopes[topic] == "" {
		return false, nil
	}

	w := &k.wanted
	rule := Rule{Match: scope.String(), ID: w.ID, Window: w.Window}
	switch {
	case w.ScopeInRecords, w.Tenant != "" && w.Tenant != topics.TenantNone:
		return false, refuse("%s already has one fixed scope; %s", topic, doctor.SeparateTenants)
	case !rule.in(k.c), w.Flow != "", w.Clean != "", len(w.HashIgnore)+len(w.CheckIgnore) > 0:
		return false, refuse("%s has the fixed scope %s, so its ID is in a rule; edit flows, and preview the change with `dedup try %[1]s --against FILE`", topic, scope)
	}
	return true, nil
}

// spellOut writes the defaults into a new entry, so that no later rule or mirror changes them. A backlog
// gets the verdicts that it would get live only if the window runs on the records' timestamps.
func (k *keying) spellOut(ctx context.Context, topic string, e *rules.Entry, found *sample) error {
	e.Flow = e.FlowOf(topic)
	if found.filtered {
		return nil
	}
	if e.Window == 0 {
		e.Window = k.windowForAll(e.ID)
	}

	if e.Tenant != "" {
		e.WindowClock = rules.ClockRecord
		return k.addPurge(e)
	}
	kept, err := k.sampler.retention(ctx, topic)
	if kept > e.Window {
		e.WindowClock = rules.ClockRecord
	}
	return err
}

// windowForAll returns the window that the user's rules for all flows give an ID, or the default.
func (k *keying) windowForAll(id rules.ID) time.Duration {
	for n := range k.c.Flows {
		r := &k.c.Flows[n]
		isForID := !r.Key.Set || r.Key.Value == keyGlob(id)
		if r.Match.Value == everyScope && r.Window.Set && isForID {
			return r.Window.Value
		}
	}
	return rules.DefaultWindow
}

// addPurge deletes the rows of a short window, which are of no use for long.
func (k *keying) addPurge(e *rules.Entry) error {
	r := Rule{Match: globOf([]string{e.Flow}), PurgeAfter: setting.Day}
	hasRule := slices.ContainsFunc(k.c.Flows, func(f rules.Rule) bool { return f.Match.Value == r.Match && f.PurgeAfter.Set })
	if e.Window >= setting.Day || hasRule {
		return nil
	}
	k.a.Rules = slices.Insert(k.a.Rules, 0, r)
	return r.AddTo(k.c)
}

// extendPattern makes topics.raw match a topic whose records name their scopes. That is possible
// only in a pattern that lists names, because its group also names the clean topics.
func (k *keying) extendPattern(topic string, e rules.Entry) error {
	if e.Tenant != "" || matches(k.c.Topics.Names.Raw, topic) && !scopesFromNames(k.c) {
		return nil
	}
	if k.isNew && !k.c.IsSet(rawPattern) && k.a.Settings[rawPattern] == "" { // the default cannot take another name
		k.c.Topics.Names.Raw = patternOf([]string{topic})
	}
	if k.a.addToPattern(k.c, []string{topic}, k.isNew) {
		return nil
	}
	return refuse("to take tenant:flow from the records of %s, topics.raw (%s) must match it, and topics.scope_from must not be [topic]; "+
		"edit them, or say with --tenant where the records have their tenant", topic, k.c.Topics.Names.Raw)
}
