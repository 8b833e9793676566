package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/config"
	"dedupledger/internal/config/clients"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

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
		i.Progress("to skip the existing records, unless a filter has started on them, run this once the group is empty:\n"+
			"  kafka-consumer-groups.sh --bootstrap-server %s --group %s --topic %s --reset-offsets --to-latest --execute",
			strings.Join(i.cfg.Kafka.Brokers, ","), i.cfg.Kafka.Group, strings.Join(i.backlogged, " --topic "))
	}
}

// describeTopics only informs, so a failure is a warning.
func (i *Init) describeTopics(ctx context.Context, admin *kadm.Client, router *topics.Router, report *topics.Report) {
	for _, topic := range i.Keyed {
		i.describeUse(router, topic)
		i.describeWindow(topic)
	}
	for _, r := range i.addition.Rules {
		if r.PurgeAfter > 0 {
			i.Progress("keys are deleted a day after their window (purge_after: 1d)")
		}
	}
	for _, topic := range i.Keyed {
		if slices.ContainsFunc(report.Created, func(t topics.NewTopic) bool { return t.Name == topic }) {
			if e, _ := i.cfg.Entry(topic); e.Tenant != "" { // it is meant to exist
				i.Note("warning: %s did not exist and was created; check its spelling", topic)
			}
			continue
		}
		if !slices.Contains(i.starts.existing, topic) {
			i.Note("warning: %s does not exist; check its spelling", topic)
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, probeTimeout)
		if err := i.describeStart(ctx, admin, topic); err != nil {
			i.Note("warning: could not examine the records of %s: %s", topic, err)
		}
		cancel()
	}
}

// describeUse says what a topic's producers and consumers must do.
func (i *Init) describeUse(router *topics.Router, topic string) {
	var needs []string
	route, err := router.Route(topic)
	if err != nil { // the plan has reported it
		return
	}
	switch {
	case route.NamesScope():
		needs = append(needs, "tenant:flow in the "+scopeField(i.cfg))
	case !route.Fixed():
		needs = append(needs, "the tenant in "+string(route.TenantFrom))
	}
	id := i.keying.wanted.ID
	if e, listed := i.cfg.Entry(topic); listed {
		id = e.ID
	}
	if place := i.placeOfID(id); place != "" {
		needs = append(needs, "the message ID in "+place)
	}
	takesFiles := id.Extractor == "" && !i.hasOwnKeys()
	producers := "producers write to " + topic
	if intake := router.Intake(topic); takesFiles && intake != "" { // a batch in raw would be a dead letter
		producers = "producers write to " + intake
	}
	if len(needs) > 0 {
		producers += ", with " + strings.Join(needs, " and ")
	}
	i.Progress("%s", producers)
	if takesFiles {
		i.Progress("EDI files need no message ID; other records have theirs in %s", i.placeOfID(rules.ID{Extractor: msgkey.Header}))
	}
	i.Progress("consumers read %s, with isolation.level=read_committed; with librdkafka they also set enable.auto.offset.store=false, "+
		"and store each offset once its record is handled", route.Clean)
	i.Progress("%s", DescribeScopes(i.cfg, topic))
}

// placeOfID returns "" if producers need not write an ID, or if its place is not known.
func (i *Init) placeOfID(id rules.ID) string {
	explicit := "the header " + cmp.Or(i.cfg.Topics.HeaderNames[topics.HeaderKey], topics.HeaderKey)

	var places []string
	switch id.Extractor {
	case msgkey.Header:
		places = []string{explicit}
	case msgkey.Headers:
		places = []string{"the header " + strings.Join(id.Fields, ", ")}
	case msgkey.JSON:
		places = []string{"the field " + strings.Join(id.Fields, ", ")}
	default:
		return ""
	}
	if len(id.Headers) > 0 {
		places = append(places, "the header "+strings.Join(id.Headers, ", "))
	}
	if id.AfterHeader {
		return explicit + " or else " + strings.Join(places, " and ")
	}
	return strings.Join(places, " and ")
}

// DescribeScopes says whose keys are compared with whose.
func DescribeScopes(c *config.Config, topic string) string {
	router, err := c.Router()
	if err != nil {
		return ""
	}
	route, err := router.Route(topic)
	e, _ := c.Entry(topic)
	switch {
	case err != nil:
		return ""
	case route.Fixed() && e.ID.WithRecordKey:
		return fmt.Sprintf("each record of %s is compared only with those of its own record key, in the one scope %s", topic, route.Scope)
	case route.Fixed():
		return fmt.Sprintf("all records of %s are compared with each other, whoever sent them, in the one scope %s", topic, route.Scope)
	case route.NamesScope():
		return fmt.Sprintf("each record of %s is compared only with those of its own tenant, by the scope tenant:flow in its %s", topic, scopeField(c))
	default:
		return fmt.Sprintf("each record of %s is compared only with those of its own tenant, which is in %s, in the flow %s", topic, route.TenantFrom, route.Flow)
	}
}

// scopeField names the part of a record that has its scope.
func scopeField(c *config.Config) string {
	if slices.Equal(c.Topics.ScopeFrom, []string{topics.ScopeFromHeader}) {
		return "scope header"
	}
	return "record key"
}

// hasOwnKeys reports whether a rule of the file reads IDs elsewhere than in dedup-key.
func (i *Init) hasOwnKeys() bool {
	return slices.ContainsFunc(i.cfg.Flows, func(r rules.Rule) bool {
		return r.Extractors.Set && !slices.Contains(r.Extractors.Value, msgkey.Header)
	})
}

// describeWindow names the window of a listed topic.
func (i *Init) describeWindow(topic string) {
	e, _ := i.cfg.Entry(topic)
	if e.Window == 0 {
		return
	}
	text := "an ID is remembered for " + setting.FormatDuration(e.Window)
	if e.WindowClock == rules.ClockRecord {
		text += ", by the records' timestamps"
	}
	i.Progress("%s, unless a rule for its flow says otherwise", text)
}

// describeOthers names the topics that a filter will try to read although nobody has set them up.
func (i *Init) describeOthers() {
	others := slices.DeleteFunc(slices.Clone(i.starts.skipped), func(topic string) bool { return slices.Contains(i.starts.waiting, topic) })
	if len(others) > 0 && !i.Only {
		i.Note("warning: %s", notAdded(others, i.option))
	}
	if started := i.starts.unnamed; len(started) > 0 && i.unsaved != nil && len(i.Keyed) > 0 {
		i.Note("warning: topics.raw also matches %.500s, which the filter will read too; narrow it if they belong to another installation",
			strings.Join(started, ", "))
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
		if isNew || i.cfg.Topics.IDs[t.Name] != "" || examined >= examinedTopics && !isStarted {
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
	found, err := i.Guard.ReadLatest(ctx, i.cfg, topic)
	if err != nil || found.UnreadID+found.Undecided == "" {
		return err
	}
	warning := UnreadIDWarning(topic, found.UnreadID)
	steps := fmt.Sprintf("To filter by it, run:\n  dedup init %s --id %s%s", topic, ShellWord(found.UnreadID), i.option)
	if found.UnreadID == "" {
		warning = "records of " + topic + " seem to have an ID that no rule reads"
		steps = found.Undecided
	}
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
