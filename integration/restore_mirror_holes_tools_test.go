//go:build tools

package integration

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/acl"
	"dedupledger/internal/dev/devservices"
)

// mirrorWithout replaces the raw topics and their outputs by a mirror that lacks some records.
// It returns RAW@TOPIC-ID of the first topic.
func (b *bundle) mirrorWithout(t *testing.T, lacks func(*kgo.Record) bool) (old string) {
	t.Helper()
	old = ask[string](t, b, `select min(topic || '@' || topic_id) from dedup_position where topic = $1 and retired_at is null`, b.raw[0])
	all := slices.Concat(b.outputs(), b.raw)
	records := b.committedIn(t, all...)
	b.recreate(t, all...)
	b.vacate(t) // another cluster has none of the group's members
	b.copyIn(t, slices.DeleteFunc(records, lacks), false)
	return old
}

func nothing(*kgo.Record) bool { return false }

// Partition 0 has a skipped record. Partition 1 gets nothing between the failover and the failback.
func TestMirrorKeepsASkippedRecordOut(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 2})
	b.filterOnce(t, slices.Concat(distinctOrders("a", 1), in(1, distinctOrders("idle", 2)...))...)
	b.produce(t, distinctOrders("skipped", 1)...)
	b.vacate(t)
	b.act(t, 0, "", nil, "skip", b.raw[0]+"/0", "--to", "2")
	b.filterOnce(t, distinctOrders("b", 2)...)

	for trip := range 2 {
		old := b.mirrorWithout(t, nothing)
		b.act(t, 0, "retired", nil, "topics", "retire", old)
		b.filterOnce(t, distinctOrders(fmt.Sprint("trip", trip), 1)...)
		b.requireClean(t, 5+trip+1)
		require.Empty(t, b.committedIn(t, b.duplicates), "records that were judged again")
	}
}

// The mirror lacks the output of a changed copy, and so does the backup.
func TestMirrorLacksAChangedCopyAfterTheBackup(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1})
	b.filterOnce(t, distinctOrders("a", 1)...)
	restore := b.dump(t)
	b.filterOnce(t, append([]message{in0(order("acme:edifact", "a0", 6))}, distinctOrders("b", 2)...)...)
	old := b.mirrorWithout(t, func(rec *kgo.Record) bool { return rec.Topic == b.duplicates })
	b.db = restore("restored")
	b.writeConfig(t, setup{})

	for range 2 { // the second run finds the keys recovered
		b.act(t, 1, "2 delivered records", nil, "topics", "retire", old, "--recover")
	}
	b.act(t, 0, "starts at offset 1", nil, "topics", "retire", old, "--judge-again")
	b.filterOnce(t)
	b.requireClean(t, 3)
	require.EqualValues(t, 1, b.sumOf(t, `select count(*) from dedup_sighting where state = 'open'`))
}

// Partition 1 has a new tenant's first invoices, and partition 2 a delivery that clean no longer keeps.
func TestMirrorLacksAWholePartition(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 3})
	first := in(1, distinctOrders("first", 5)...)
	expired := in(2, distinctOrders("expired", 1)...)
	b.filterOnce(t, slices.Concat(distinctOrders("a", 1), first, expired)...)
	b.asOwner(t, `update dedup_ledger set first_seen_at = first_seen_at - interval '2 hours' where origin_partition = 2`)
	old := b.mirrorWithout(t, func(rec *kgo.Record) bool { return rec.Partition > 0 })
	b.configure(t, b.clean[0], "retention.ms", "3600000")

	restoreACLs := b.onlyRetireACLs(t)
	b.act(t, 1, b.raw[0]+"/1: cannot tell whether records 0..4", nil, "topics", "retire", old)
	b.act(t, 0, "5 offsets from 0 on", nil, "topics", "retire", "--all", "--assume", "aborted")
	restoreACLs()
	b.filterOnce(t, slices.Concat(first, expired)...)
	b.requireClean(t, 1+5)
}

// onlyRetireACLs leaves the filter's user the ACLs that permissions.md lists for the command.
func (b *bundle) onlyRetireACLs(t *testing.T) (restore func()) {
	t.Helper()
	if b.restricted != "" {
		require.NoError(t, devservices.Revoke(t.Context(), b.client, devservices.UserFilter, b.filterRights()...))
	}
	least := acl.Tail(append(b.outputNames(), acl.Named(b.raw[0])))
	least = append(least,
		acl.Entry{Resource: acl.Topic, Name: acl.Named(b.clean[0]), Operation: acl.DescribeConfigs},
		acl.Entry{Resource: acl.Group, Name: acl.Named(b.group), Operation: acl.Describe})
	b.allow(t, devservices.UserFilter, least...)
	return func() { b.allow(t, devservices.UserFilter, b.filterRights()...) }
}

// The new cluster's brokers replace the timestamps of the mirrored raw records.
func TestMirrorWithOtherTimestamps(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1})
	b.filterOnce(t, distinctOrders("a", 2)...)
	_, records := b.loseTopics(t)
	b.configure(t, b.raw[0], "message.timestamp.type", "LogAppendTime")
	b.copyIn(t, records, false)
	b.act(t, 1, "LogAppendTime", nil, "topics", "retire", "--all")
	b.act(t, 0, "and 2 are judged", nil, "topics", "retire", "--all", "--judge-again")
}

// A cluster without any output is the target of a move, unless the operator fails over to it.
func TestMoveOrEmptyMirror(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1, Topics: []string{"as2", "sftp"}})
	b.produce(t, onSecondTopic(distinctOrders("b", 1))...)
	f := b.start(t, 0, oneSession)
	b.produce(t, distinctOrders("a", 2)...)
	b.awaitOutputs(t)
	f.term(t)
	ofSecondTopic := b.committedIn(t, b.clean[1])
	old := b.mirrorWithout(t, func(*kgo.Record) bool { return true })

	b.act(t, 0, "count as read on the old one", nil, "topics", "retire", old, "--dry-run")
	b.act(t, 1, b.raw[1]+"/0: cannot tell whether", nil, "topics", "retire", "--all")

	b.copyIn(t, ofSecondTopic, false)
	b.act(t, 1, "cannot tell whether records 0..1", nil, "topics", "retire", old)
	b.act(t, 1, "cannot tell whether records 0..1", nil, "topics", "retire", "--all")
	require.Zero(t, b.sumOf(t, `select count(retired_at) from dedup_position`), "one topic's refusal keeps both")
}

// The ledger knows one delivery. Clean has lost that and the next two, and has the last.
func TestRecoverWithAcceptedGap(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1})
	b.filterOnce(t, distinctOrders("a", 1)...)
	restore := b.dump(t)
	b.filterOnce(t, distinctOrders("b", 3)...)
	b.mirrorWithout(t, func(rec *kgo.Record) bool { return rec.Topic == b.raw[0] })
	b.deleteRecords(t, b.clean[0], 0, 3)
	b.db = restore("restored")
	b.writeConfig(t, setup{})

	b.act(t, 1, "add --accept-gap", nil, "topics", "retire", "--all", "--recover")
	b.act(t, 0, "no longer has records 1..2", nil, "topics", "retire", "--all", "--recover", "--accept-gap")
	require.Equal(t, "1-3", ask[string](t, b, `select string_agg(from_offset || '-' || to_offset, ', ') from dedup_gap`))
	require.Equal(t, `["`+b.raw[0]+`/0: records 1..2"]`,
		ask[string](t, b, `select detail->>'acceptedGaps' from dedup_action where (detail->'acceptGap')::boolean`))
}

func (b *bundle) configure(t *testing.T, topic, name, value string) {
	t.Helper()
	setting := kadm.AlterConfig{Name: name, Value: &value}
	altered, err := b.admin.AlterTopicConfigs(t.Context(), []kadm.AlterConfig{setting}, topic)
	require.NoError(t, errors.Join(err, altered[0].Err))
}
