package setup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/internal/config"
	"dedupledger/internal/program/command/doctor"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// RefusalError means that --key does not fit the configuration or the topic's records.
type RefusalError string

func (e RefusalError) Error() string { return string(e) }

func refuse(format string, args ...any) error { return RefusalError(fmt.Sprintf(format, args...)) }

// ScopeElsewhere asks the ledger for a scope of one of the flows that has a live key from another
// topic than those with the IDs. It returns "" if there is none.
type ScopeElsewhere func(ctx context.Context, c *config.Config, flows []string, topicIDs []uuid.UUID) (string, error)

// Ledger has the questions to PostgreSQL, which need the program's wiring.
type Ledger struct {
	ActiveRules    func(context.Context, *config.Config) (ledger.Rules, error)
	ScopeElsewhere ScopeElsewhere
}

// hasRules is false if the ledger does not answer.
func (l Ledger) hasRules(ctx context.Context, c *config.Config) bool {
	if c.Postgres.URL.Empty() {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	active, err := l.ActiveRules(ctx, c)
	return err == nil && !active.Empty
}

// keying gives the topics of --key their scopes and rules, in c and in a. keying_flows.go has the
// rule of the topics whose records name their scopes.
type keying struct {
	c      *config.Config
	a      *Addition
	topics []string
	rule   Rule
	from   string // --scope-from
	option string // what a command needs to find the file

	isNew    bool // the file does not exist yet
	narrowed bool // OnlyTopics has chosen its input
	// fixedInLedger reports whether the active rules give a topic a fixed scope. Only a new file needs it.
	fixedInLedger func(topic string) bool
	elsewhere     ScopeElsewhere

	sampler   *sampler
	samples   map[string]*sample
	topicIDs  []uuid.UUID
	inRecords []string // the topics whose records name their scopes
	flowRule  *Rule    // of those; nil if the file has it
	existing  kadm.TopicDetails
	wrongKeys []string // the globs whose present keys hold equal payloads with different IDs
	notes     []string
}

// run reads the topics with the rules of today, which are those of c unless it has preset: auto.
func (k *keying) run(ctx context.Context, today *config.Config) (err error) {
	if k.sampler, err = openSampler(ctx, today, k.rule.Key); err != nil {
		return err
	}
	defer k.sampler.client.Close()
	if err := k.readSamples(ctx); err != nil {
		return err
	}

	if k.existing, err = k.sampler.listTopics(ctx); err != nil {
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
	if len(k.inRecords) > 0 {
		if err := k.extendPattern(before); err != nil {
			return err
		}
		if err := k.addFlowRule(ctx, before); err != nil {
			return err
		}
	}

	for _, topic := range k.topics {
		if slices.Contains(k.inRecords, topic) {
			continue
		}
		if err := k.a.Add(k.c, topic, k.rule, k.keepsScope(before, topic)); err != nil {
			return RefusalError(err.Error())
		}
	}
	if k.flowRule != nil { // last, because it may match the fixed scopes too
		k.a.Rules = append(k.a.Rules, *k.flowRule)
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
	isSettled := fixed && !k.narrowed || k.isNew && found.filtered && k.fixedInLedger(topic)

	switch isAsked := k.from != ""; {
	case isSettled && isAsked:
		return refuse("--scope-from key: %s already has one fixed scope; %s", topic, doctor.SeparateTenants)
	case isAsked, !isSettled && !found.namesNoScope():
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
	isMissing := func(topic string) bool { return k.narrowed || !before.IsRaw(topic) }
	missing := slices.IndexFunc(k.inRecords, isMissing)
	if missing < 0 {
		return nil
	}
	if k.a.addToPattern(k.c, k.inRecords, k.isNew) {
		return nil
	}
	return refuse("to take scopes from the records of %s, topics.raw (%s) must match it, and topics.scope_from must not be [topic]; "+
		"edit them, or give --scope-from topic to compare all its records with each other", k.inRecords[missing], k.c.Topics.Names.Raw)
}

// activation returns the command that puts the new rule into force.
func (k *keying) activation() string {
	words := []string{"dedup config activate"}
	for _, glob := range k.wrongKeys {
		words = append(words, "--wrong-keys", ShellWord(glob))
	}
	return strings.Join(words, " ") + k.option
}

// wrongKeysNote says what --wrong-keys does and costs, if the activation has it.
func (k *keying) wrongKeysNote() string {
	if len(k.wrongKeys) == 0 {
		return ""
	}
	return "\nWithout --wrong-keys, a new ID with an earlier message's payload would stay held. With it, a resend of an earlier message passes once more." +
		"\nWhat is held already stays held; `dedup review` lists it."
}

// waits reports whether init leaves the outputs of a topic until after the activation. c is the unchanged file.
func (k *keying) waits(c *config.Config, topic string) bool {
	router, err := k.c.Router()
	return err == nil && matches(c.Topics.Names.Raw, topic) && slices.Contains(unstarted(router, namesOf(k.existing), k.topics), topic)
}

// Suggest says how to filter a topic by a key, which is an argument of --key. c is the file at path.
func Suggest(ctx context.Context, c *config.Config, path, topic, key string, l Ledger) (string, error) {
	parsed, err := ParseKey([]string{key})
	if err != nil {
		return "", err
	}
	changed := *c
	changed.Flows = slices.Clone(c.Flows)
	k := &keying{c: &changed, a: &Addition{}, topics: []string{topic}, rule: Rule{Key: parsed}, option: " -c " + ShellWord(path)}
	k.elsewhere = l.ScopeElsewhere

	err = k.run(ctx, c)
	if refusal, is := errors.AsType[RefusalError](err); is {
		return fmt.Sprintf("To filter by %s, edit %s: %s", key, path, refusal), nil
	} else if err != nil {
		return "", err
	}
	commands := []string{fmt.Sprintf("dedup init %s --key %s%s", topic, ShellWord(key), k.option)}
	if len(k.samples) > 0 && (len(k.sampler.offsets) > 0 || l.hasRules(ctx, c)) {
		commands = append(commands, k.activation())
		if k.waits(c, topic) {
			commands = append(commands, startCommand(k.topics, k.option))
		}
	}
	return fmt.Sprintf("To filter by %s, run:\n  %s%s", key, strings.Join(commands, "\n  "), k.wrongKeysNote()), nil
}
