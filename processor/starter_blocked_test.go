package processor

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
	"dedupledger/topics"
)

func TestPredecessor(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		topic, group                     string
		drained, retired, exists, hasRow bool
		blocks                           bool
	}{
		"same name":                     {topic: "raw.as2", blocks: true},
		"same name, started before":     {topic: "raw.as2", hasRow: true, blocks: true},
		"mirror's prefix":               {topic: "old.raw.as2", blocks: true},
		"prefix, but both exist":        {topic: "old.raw.as2", exists: true},
		"unrelated":                     {topic: "xraw.as2"},
		"drained":                       {topic: "raw.as2", drained: true},
		"retired":                       {topic: "raw.as2", retired: true},
		"another group":                 {topic: "raw.as2", group: "other", blocks: true},
		"another group, started before": {topic: "raw.as2", group: "other", hasRow: true},
	} {
		s := newSession(&env{cfg: &Config{}, proc: &Processor{names: newNames()}})
		p := &part{topicPartition: topicPartition{c.topic, 0}, id: ledger.Partition{Topic: ledger.TopicID{2}}}
		old := &ledger.PartitionState{Topic: "raw.as2", Retired: c.retired, Group: c.group, Decided: at(0, 5)}
		all := positions{{Topic: ledger.TopicID{1}, Partition: 3}: old}
		if c.drained {
			old.Committed = old.Decided
		}
		if c.exists {
			s.proc.names.byID[ledger.TopicID{1}] = old.Topic
		}
		if c.hasRow {
			all[p.id] = &ledger.PartitionState{Topic: c.topic}
		}
		require.Equal(t, c.blocks, s.starter.predecessor(p, all) != "", name)
	}
}

func TestWhoWaitsForAReplacedTopic(t *testing.T) {
	t.Parallel()
	as2 := &topics.Route{Raw: "raw.as2", Tenant: "acme"}
	for name, c := range map[string]struct {
		replaced    topics.Route
		withCluster bool
		waits       bool
	}{
		"its own topic":                {replaced: *as2, waits: true},
		"another channel":              {replaced: topics.Route{Raw: "raw.sftp", Tenant: "acme"}, withCluster: true, waits: true},
		"another channel of everybody": {replaced: topics.Route{Raw: "raw.sftp"}, withCluster: true, waits: true},
		"another tenant's topic":       {replaced: topics.Route{Raw: "raw.beta", Tenant: "beta"}, withCluster: true},
		"a topic that was recreated":   {replaced: topics.Route{Raw: "raw.sftp"}},
	} {
		awaited := awaitedBy(as2, []replacedTopic{{route: &c.replaced, withCluster: c.withCluster}})
		require.Equal(t, c.waits, awaited != "", name)
	}
}
