package setup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"dedupledger/internal/config/clients"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/topics"
)

// addTopics gives the topics of --key their scopes and rules.
func (i *Init) addTopics(rule Rule, overridden bool) error {
	for _, topic := range i.Keyed {
		if err := i.addition.Add(i.cfg, topic, rule, i.unsaved == nil); err != nil {
			return fmt.Errorf("%s: %w", i.Path, err)
		}
	}
	if len(i.addition.Scopes) == 0 {
		return nil
	}
	if overridden {
		return fmt.Errorf("topics.scopes is set by a variable or flag, which would override the file: add the topic to %s or the flag too", "DEDUP_TOPICS_SCOPES")
	}
	if i.unsaved != nil {
		var pairs []string
		for _, topic := range slices.Sorted(maps.Keys(i.addition.Scopes)) {
			pairs = append(pairs, topic+"="+i.addition.Scopes[topic])
		}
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
func (i *Init) describeTopics(ctx context.Context, admin *kadm.Client, report *topics.Report) {
	if len(i.Keyed) > 0 && len(i.addition.Rules) > 0 {
		i.Progress("%s", i.addition.Rules[0].Describe())
	}
	for _, topic := range i.Keyed {
		if slices.ContainsFunc(report.Created, func(t topics.NewTopic) bool { return t.Name == topic }) {
			i.Note("warning: %s did not exist and was created; check its spelling", topic)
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
