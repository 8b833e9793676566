package setup

import (
	"context"
	"fmt"
	"slices"

	"dedupledger/internal/config"
	"dedupledger/internal/program/command/doctor"
	"dedupledger/topics"
)

// RefusalError means that --id does not fit the configuration or the topic's records.
type RefusalError string

func (e RefusalError) Error() string { return string(e) }

func refuse(format string, args ...any) error { return RefusalError(fmt.Sprintf(format, args...)) }

// keying gives the topics of --id their scopes and IDs, in c and in a. A topic with a fixed scope gets a
// rule. keying_ids.go has the entries of the topics whose records name their scopes.
type keying struct {
	c      *config.Config
	today  *config.Config // c before the change, with preset: auto resolved
	a      *Addition
	topics []string
	rule   Rule
	from   string // --scope-from

	isNew bool // the file does not exist yet
	// fixedInLedger reports whether the active rules give a topic a fixed scope. Only a new file needs it.
	fixedInLedger func(topic string) bool
	readLatest    ReadLatest

	sampler   *sampler
	samples   map[string]*sample
	inRecords []string // the topics whose records name their scopes

	wrongKeys  []string // the topics whose present keys hold equal payloads with different IDs
	changesID  bool     // of a topic that had one, or has been filtered
	addsWindow bool     // a rule for the window or the clock of flows
}

func (k *keying) run(ctx context.Context) (err error) {
	k.sampler, err = openSampler(ctx, k.today, k.rule.Key)
	if err != nil {
		return err
	}
	defer k.sampler.client.Close()
	if err := k.readSamples(ctx); err != nil {
		return err
	}

	before, err := k.c.Router()
	if err != nil {
		return err
	}
	for _, topic := range k.topics {
		if err := k.chooseScope(before, topic); err != nil {
			return err
		}
	}
	if err := k.extendPattern(before); err != nil {
		return err
	}
	if err := k.addFixed(before); err != nil {
		return err
	}
	return k.addIDs(ctx)
}

// addFixed gives each topic with a fixed scope its rule.
func (k *keying) addFixed(before *topics.Router) error {
	r := k.rule
	if k.isNew {
		r.Aliases = []string{} // or the preset, which the file gets later, would read the records as documents
	}
	for _, topic := range k.topics {
		if slices.Contains(k.inRecords, topic) {
			continue
		}
		if _, listed := k.c.Topics.IDs[topic]; listed {
			return refuse("%s has an entry in topics.ids, so its records name their scopes, and this ID needs one scope for all of them", topic)
		}
		if err := k.a.Add(k.c, topic, r, k.keepsScope(before, topic)); err != nil {
			return RefusalError(err.Error())
		}
	}
	return nil
}

// readSamples leaves out the topics whose scope does not depend on their records.
func (k *keying) readSamples(ctx context.Context) (err error) {
	k.samples = map[string]*sample{}
	for _, topic := range k.topics {
		if k.from != topics.ScopeFromKey && !doctor.IsRawIngest(k.c, topic) {
			continue
		}
		if len(k.samples) == 0 {
			k.sampler.readOffsets(ctx)
		}
		if k.samples[topic], err = k.sampler.read(ctx, topic); err != nil {
			return fmt.Errorf("checking whether the record keys of %s are scopes: %w", topic, err)
		}
	}
	return nil
}

// chooseScope adds a topic to inRecords if its records name their scopes. A fixed scope that the
// file or the ledger already has stays, because the ledger's keys are in it.
func (k *keying) chooseScope(before *topics.Router, topic string) error {
	if !mayNameScopes(k.c, topic, k.rule.Key, k.from) {
		return nil
	}
	found := k.samples[topic]
	_, fixed := before.FixedScope(topic)
	isSettled := fixed || k.isNew && found.filtered && k.fixedInLedger(topic)

	switch isAsked := k.from != ""; {
	case isSettled && isAsked:
		return refuse("--scope-from key: %s already has one fixed scope; %s", topic, doctor.SeparateTenants)
	case isAsked, k.c.Topics.IDs[topic] != "", !isSettled && !found.namesNoScope():
		k.inRecords = append(k.inRecords, topic)
	}
	return nil
}

// keepsScope reports whether a fixed scope or another key could let a resend of an earlier record pass.
func (k *keying) keepsScope(before *topics.Router, topic string) bool {
	_, fixed := before.FixedScope(topic)
	found := k.samples[topic]
	if k.isNew || fixed || found == nil {
		return !k.isNew
	}
	isAsked := k.from == topics.ScopeFromTopic
	return !found.namesNoScope() && (!isAsked || found.filtered && len(found.scopes) > 0)
}

// extendPattern makes topics.raw match the topics whose records name their scopes. That is
// possible only in a pattern that lists names, because its group also names the clean topics.
func (k *keying) extendPattern(before *topics.Router) error {
	isMissing := func(topic string) bool { return !before.IsRaw(topic) }
	missing := slices.IndexFunc(k.inRecords, isMissing)
	if missing < 0 {
		return nil
	}
	if k.isNew && !k.c.IsSet(rawPattern) { // the default cannot take another name
		k.c.Topics.Names.Raw = patternOf(k.inRecords)
	}
	if k.a.addToPattern(k.c, k.inRecords, k.isNew) {
		return nil
	}
	return refuse("to take scopes from the records of %s, topics.raw (%s) must match it, and topics.scope_from must not be [topic]; "+
		"edit them, or give --scope-from topic to compare all its records with each other", k.inRecords[missing], k.c.Topics.Names.Raw)
}
