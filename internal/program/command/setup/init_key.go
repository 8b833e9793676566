package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"dedupledger/internal/config/clients"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
	"dedupledger/topics/msgkey"
)

// addKeyed gives the topics of --key their scopes and rules.
func (i *Init) addKeyed(ctx context.Context) error {
	if len(i.Keyed) == 0 {
		return nil
	}
	active := sync.OnceValue(func() ledger.Rules {
		ctx, cancel := context.WithTimeout(ctx, probeTimeout)
		defer cancel()
		active, _ := i.Ledger.ActiveRules(ctx, i.cfg) // a new database has none, and Run reports other errors
		return active
	})
	today := *i.cfg
	if today.Preset == rules.PresetAuto {
		today.FollowLedger(active())
	}

	k := &i.keying
	k.c = i.cfg
	k.a = &i.addition
	k.topics = i.Keyed
	k.from = i.ScopeFrom
	k.option = i.option
	k.isNew = i.unsaved != nil
	k.elsewhere = i.Ledger.ScopeElsewhere
	k.fixedInLedger = func(topic string) bool { return fixesScope(active(), topic) }
	if err := k.run(ctx, &today); err != nil {
		return fmt.Errorf("%s: %w", i.Path, err)
	}
	if err := i.saveInput(); err != nil {
		return RefusalError(err.Error())
	}
	return nil
}

// fixesScope reports whether a ledger's rules give a topic that it has filtered a fixed scope.
func fixesScope(active ledger.Rules, topic string) bool {
	stored, _ := rules.ParseKeyRules(active.Text) // doctor reports rules that cannot be read
	isListed := slices.ContainsFunc(stored.Outside(rules.Scopes), func(pair string) bool { return strings.HasPrefix(pair, topic+"=") })
	return isListed || slices.Contains(stored.Outside(rules.ScopeFrom), topics.ScopeFromTopic)
}

// saveInput copies the addition's topics and scopes into a new file's settings.
func (i *Init) saveInput() error {
	if len(i.addition.Scopes) > 0 && i.scopesOverridden {
		return fmt.Errorf("topics.scopes is set by a variable or flag, which would override the file: add the topic to %s or the flag too", "DEDUP_TOPICS_SCOPES")
	}
	if i.unsaved == nil {
		return nil
	}
	maps.Copy(i.unsaved, i.addition.Settings)
	for _, path := range i.addition.Removed {
		delete(i.unsaved, path)
	}

	var pairs []string
	for _, topic := range slices.Sorted(maps.Keys(i.addition.Scopes)) {
		pairs = append(pairs, topic+"="+i.addition.Scopes[topic])
	}
	if len(pairs) > 0 {
		i.unsaved["topics.scopes"] = strings.Join(pairs, ",")
	}
	return nil
}

// describeStart says what the filter will do with the records that a topic already has.
func (i *Init) describeStart(ctx context.Context, admin *kadm.Client, topic string) error {
	ranges, err := records.CommittedRanges(ctx, admin, clients.Principal(i.cfg.Kafka), topic)
	if err != nil {
		return err
	}
	group := i.cfg.Kafka.Group
	committed, err := clients.GroupOffsets(ctx, admin, group)
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return fmt.Errorf("reading the offsets of group %s: %w", group, err)
	}
	var backlog int64
	resumes := false
	for _, g := range ranges {
		if o, ok := committed.Lookup(topic, g.Partition); ok && o.At >= 0 {
			g.From, resumes = max(g.From, o.At), true
		}
		backlog += max(0, g.To-g.From)
	}
	switch {
	case resumes:
		i.Progress("the filter will continue %s at the offsets of group %s, up to %d records before the end", topic, group, backlog)
	case backlog == 0:
		i.Progress("%s is empty; the filter will start with its first record", topic)
	default:
		i.Progress("the filter will start at the oldest record of %s, up to %d records before the end", topic, backlog)
		i.backlogged = append(i.backlogged, topic)
	}
	return nil
}

// describeSkip belongs right before the start, because Kafka moves only the offsets of an empty group.
func (i *Init) describeSkip() {
	if len(i.backlogged) > 0 {
		i.Progress("to skip the existing records, end every `dedup run` of this group, and once the group is empty run:\n"+
			"  kafka-consumer-groups.sh --bootstrap-server %s --group %s --topic %s --reset-offsets --to-latest --execute",
			strings.Join(i.cfg.Kafka.Brokers, ","), i.cfg.Kafka.Group, strings.Join(i.backlogged, " --topic "))
	}
}

// describeTopics only informs, so a failure is a warning.
func (i *Init) describeTopics(ctx context.Context, admin *kadm.Client, router *topics.Router, report *topics.Report) {
	for _, topic := range i.Keyed {
		i.describeUse(router, topic)
	}
	i.describeRule()
	for _, topic := range i.Keyed {
		if slices.ContainsFunc(report.Created, func(t topics.NewTopic) bool { return t.Name == topic }) {
			i.Note("warning: %s did not exist and was created; check its spelling", topic)
			continue
		}
		if !slices.Contains(i.starts.existing, topic) {
			i.Note("warning: %s does not exist; check its spelling", topic)
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, probeTimeout)
		unread := i.describeStart(ctx, admin, topic)
		warnings, err := i.KeyWarnings(ctx, i.cfg, topic)
		for _, w := range warnings {
			i.Note("warning: %s\n  Edit %s, and check it with: dedup try %s%s", w, i.Path, topic, i.option)
			i.keyInDoubt = true
		}
		if err := errors.Join(unread, err); err != nil {
			i.Note("warning: could not examine the records of %s: %s", topic, err)
		}
		cancel()
	}
}

// describeUse says what a topic's producers and consumers must do.
func (i *Init) describeUse(router *topics.Router, topic string) {
	var needs []string
	if _, fixed := router.FixedScope(topic); !fixed {
		needs = append(needs, "tenant:flow in the "+scopeField(i.cfg))
	}
	switch key := &i.keying.rule.Key; {
	case key.Extractor == msgkey.Headers:
		needs = append(needs, "the message ID in the header "+strings.Join(key.Fields, ", "))
	case key.Extractor == msgkey.JSON:
		needs = append(needs, "the message ID in the field "+strings.Join(key.Fields, ", "))
	case len(i.Keyed) == 0 && !i.hasOwnKeys():
		needs = append(needs, "the message ID in the header "+cmp.Or(i.cfg.Topics.HeaderNames[topics.HeaderKey], topics.HeaderKey))
	}
	producers := "producers write to " + topic
	if len(needs) > 0 {
		producers += ", with " + strings.Join(needs, " and ")
	}
	i.Progress("%s", producers)
	if clean, err := router.Clean(topic); err == nil {
		i.Progress("consumers read %s, with isolation.level=read_committed", clean)
	}
	i.Progress("%s", DescribeScopes(i.cfg, topic))
}

// hasOwnKeys reports whether a rule of the file reads IDs elsewhere than in dedup-key.
func (i *Init) hasOwnKeys() bool {
	return slices.ContainsFunc(i.cfg.Flows, func(r rules.Rule) bool {
		return r.Extractors.Set && !slices.Contains(r.Extractors.Value, msgkey.Header)
	})
}

// describeRule says what the rule of --key does besides finding the ID.
func (i *Init) describeRule() {
	if len(i.Keyed) == 0 || len(i.addition.Rules) == 0 {
		return
	}
	r := &i.addition.Rules[len(i.addition.Rules)-1]
	if i.keying.flowRule != nil && r.Match != everyScope {
		i.Progress("the key applies to the scopes %s, which the latest records name; add later flows to that rule's match", r.Match)
	}
	if r.AfterHeader {
		i.Progress("a record with a dedup-key header keeps that key")
	}
	if r.RecordClock {
		i.Progress("%s", r.Describe())
	}
	for _, note := range i.keying.notes {
		i.Note("warning: %s", note)
	}
}

// examinedTopics bounds the time that init takes on a large hub. It examines every topic that it starts.
const examinedTopics = 20

// describeRaw names the scopes of a hub's topics, and the ID that their records have in vain.
func (i *Init) describeRaw(ctx context.Context, named []string, router *topics.Router, report *topics.Report) {
	if len(i.Keyed) > 0 {
		return
	}
	examined := 0
	for _, t := range slices.Concat(report.Created, report.Present) {
		isStarted := slices.Contains(i.starts.now, t.Name)
		isMeant := router.IsRaw(t.Name) && (len(named) == 0 || slices.Contains(named, t.Name) || isStarted)
		if !isMeant {
			continue
		}
		i.describeUse(router, t.Name)
		isNew := slices.ContainsFunc(report.Created, func(created topics.NewTopic) bool { return created.Name == t.Name })
		if isNew || examined >= examinedTopics && !isStarted {
			continue
		}
		examined++
		if err := i.suggestKey(ctx, t.Name); err != nil {
			i.Note("warning: could not examine the records of %s: %s", t.Name, err)
		}
	}
}

func (i *Init) suggestKey(ctx context.Context, topic string) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	key, err := i.UnreadID(ctx, i.cfg, topic)
	if err != nil || key == "" {
		return err
	}
	steps, err := Suggest(ctx, i.cfg, i.Path, topic, key, i.Ledger)
	if err != nil {
		return err
	}
	warning := UnreadIDWarning(topic, key)
	if slices.Contains(i.starts.now, topic) && !i.active.Empty {
		warning += ".\nThe topic now has its outputs, so a running filter is about to start on it without that ID. To prevent that, stop the filter"
	}
	i.Note("warning: %s\n%s", warning, steps)
	i.keyInDoubt = true
	return nil
}

// UnreadIDWarning says what happens to records whose ID no rule reads.
func UnreadIDWarning(topic, key string) string {
	return fmt.Sprintf("records of %s seem to have their ID in %s, which no rule reads, so a resend is not known by it, "+
		"and a changed copy is not held", topic, key)
}
