package integration

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/core/acl"
	"dedupledger/internal/dev/devservices"
	"dedupledger/topics"
)

const nothingUnsaved = `select not exists (select from dedup_unsaved)`

// feedOld sends records that are due for the items topic as soon as they open an item.
func (o *operated) feedOld(t *testing.T, messages ...message) []place {
	t.Helper()
	for i := range messages {
		messages[i].Time = time.Now().Add(-time.Hour).Truncate(time.Second)
	}
	return o.feed(t, messages...)
}

// expireAll deletes every record of raw and the outputs, once the open items are saved.
func (o *operated) expireAll(t *testing.T) {
	t.Helper()
	o.awaitSQL(t, commitsSaved)
	o.awaitSQL(t, nothingUnsaved)
	for _, topic := range []string{o.raw[0], o.clean[0], o.duplicates, o.deadLetter} {
		o.deleteRecords(t, topic, 0, -1)
	}
}

// savedValues returns what compaction leaves of the items topic.
func (o *operated) savedValues(t *testing.T) []byte {
	t.Helper()
	last := map[string][]byte{}
	for _, rec := range o.committed(t, o.items()) {
		last[string(rec.Key)] = rec.Value
	}
	var all []byte
	for _, value := range last {
		all = append(all, value...)
	}
	return all
}

func (o *operated) cleanPayloads(t *testing.T) (values [][]byte) {
	t.Helper()
	for _, rec := range o.committed(t, o.clean[0]) {
		values = append(values, rec.Value)
	}
	return values
}

// saveNothing takes the saver's lease, so that retention can delete the records of an open item.
func (b *bundle) saveNothing(t *testing.T) {
	t.Helper()
	b.asOwner(t, `insert into dedup_lease (name, holder, expires_at) values ('save/' || $1, gen_random_uuid(), now() + interval '1 day')
		on conflict (name) do update set holder = excluded.holder, expires_at = excluded.expires_at`, b.group)
}

// restartSaver spares a test the pause of an idle saver.
func (o *operated) restartSaver(t *testing.T) {
	t.Helper()
	o.f.term(t)
	o.asOwner(t, `delete from dedup_lease`)
	o.f = o.start(t, 0)
}

//suite:full
func TestSavedItemIsComparedAndReleasedAfterRetention(t *testing.T) {
	t.Parallel()
	o := startBilling(t)
	change := bill(1, "R1", 90, otherAccount)
	change.Headers = []kgo.RecordHeader{{Key: "trace", Value: []byte("T-7")}}
	mistaken := bill(2, "R2", 80, usualAccount)
	at := o.feedOld(t, bill(1, "R1", 100, usualAccount), bill(2, "R2", 100, usualAccount), change, mistaken)
	held := o.placeOf(t, 2)
	o.expireAll(t)

	require.Contains(t, o.printed(t, "diff", at[2].String()), "100 → 90")
	require.Contains(t, o.printed(t, "diff", held), "100 → 90")
	require.Regexp(t, "^Call the partner", o.adviceOn(t, at[2]).Advice)
	require.Equal(t, client.BankChanged, o.releaseAll(t, true, at[2])[0].BankAccount)
	for range 2 {
		require.Equal(t, client.StateReleased, o.resent(t, "release", at[2].String()).State)
	}

	require.Zero(t, o.act(t, "dismiss", at[3].String()).code)
	require.Equal(t, client.StateReleased, o.resent(t, "release", at[3].String()).State)
	require.Equal(t, [][]byte{change.Value, mistaken.Value}, o.cleanPayloads(t))
	trace, _ := topics.Last(o.committed(t, o.clean[0])[0].Headers, "trace")
	require.Equal(t, "T-7", string(trace))
	require.Empty(t, o.openItems(t))

	r := o.try(t, []string{"DEDUP_SERVER=" + o.f.url}, "explain", o.items()+"/0/0")
	require.NotZero(t, r.code, "no client reads that topic by address")
}

//suite:full
func TestSavedDeadLettersAreRedrivenAfterRetention(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true, Flows: readsX12}), true)
	o.f = o.start(t, 0, "DEDUP_TOPICS_MAX_RECORD_BYTES=1MiB")
	large := keyed("acme:strict", "large", make([]byte, 3<<20))
	_, _ = rand.Read(large.Value)
	at := o.feedOld(t, order("acme:strict", "1", 5), large)
	require.Less(t, len(o.committed(t, o.deadLetter)[1].Value), 1<<20, "only raw has its payload")
	o.expireAll(t)

	o.changeRules(t, readsX12, readsEDIFACT)
	for _, dead := range at {
		require.Equal(t, "NEW", o.resent(t, "redrive", dead.String()).Verdict)
	}
	values := o.cleanPayloads(t)
	require.Len(t, values, 2)
	require.True(t, bytes.Equal(large.Value, values[1]))
}

//suite:full
func TestSavedRejectionIsReleasedAfterRetention(t *testing.T) {
	t.Parallel()
	o := startBilling(t)
	sent := bill(1, "R1", 100, usualAccount)
	at := o.feedOld(t, sent)[0]
	o.awaitSQL(t, commitsSaved)
	for range 2 { // the first delivery, and then its repetition
		require.Zero(t, o.act(t, "reject", o.addressOfLast(t, o.clean[0])).code)
		require.Equal(t, []string{at.String()}, o.openItems(t))
		o.asOwner(t, `update dedup_unsaved set due_at = now()`)
		o.expireAll(t)
		require.Equal(t, client.StateReleased, o.resent(t, "release", at.String()).State)
		require.Equal(t, [][]byte{sent.Value}, o.cleanPayloads(t))
	}
}

func (o *operated) addressOfLast(t *testing.T, topic string) string {
	t.Helper()
	all := o.committed(t, topic)
	return topics.RecordAddress{Topic: topic, Offset: all[len(all)-1].Offset}.String()
}

//suite:full
func TestSavedRecordsGoAWeekAfterTheDecision(t *testing.T) {
	t.Parallel()
	o := startBilling(t)
	at := o.feedOld(t, bill(1, "DECIDED", 1, usualAccount), bill(2, "OPEN", 1, usualAccount), bill(1, "DECIDED", 2, usualAccount), bill(2, "OPEN", 2, usualAccount))
	o.awaitSQL(t, nothingUnsaved)
	require.Zero(t, o.act(t, "dismiss", at[2].String()).code)

	passDays := func(days int) {
		o.asOwner(t, `update dedup_saved set check_at = now(), closed_at = closed_at - $1 * interval '1 day'`, days)
		o.restartSaver(t)
		o.awaitSQL(t, `select not exists (select from dedup_saved where check_at <= now())`)
	}
	passDays(1)
	passDays(6)
	require.Contains(t, string(o.savedValues(t)), "DECIDED")

	o.asOwner(t, `insert into dedup_tenant (tenant, held) values ('acme', true)`)
	passDays(2)
	require.Contains(t, string(o.savedValues(t)), "DECIDED", "under a legal hold")

	o.asOwner(t, `delete from dedup_tenant`)
	passDays(1)
	require.NotContains(t, string(o.savedValues(t)), "DECIDED")
	o.expireAll(t)
	require.Equal(t, client.StateReleased, o.resent(t, "release", at[3].String()).State)
}

// It waits for Kafka's own cleaner, which sleeps for 15 seconds.
//
//suite:full
func TestSavedRecordsOfAnErasedTenantAreCompacted(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true}), true)
	o.f = o.start(t, 0)
	o.feedOld(t, keyed("acme:x", "k", []byte("erased 1")), keyed("acme:x", "k", []byte("erased 2")),
		keyed("beta:x", "k", []byte("stays 1")), keyed("beta:x", "k", []byte("stays 2")))
	o.awaitSQL(t, nothingUnsaved)
	require.Contains(t, string(o.savedValues(t)), "erased 2")

	o.command(t, []string{"DEDUP_POSTGRES_URL=" + o.db.OwnerURL}, "tenant", "erase", "acme", "--live", "--reason", "test")
	o.restartSaver(t)
	o.awaitSQL(t, `select not exists (select from dedup_saved where tenant = 'acme')`)

	altered, err := o.admin.AlterTopicConfigs(t.Context(), []kadm.AlterConfig{{Name: "max.compaction.lag.ms", Value: new("1000")}}, o.items())
	require.NoError(t, errors.Join(err, altered[0].Err))
	o.asOwner(t, `update dedup_saved_topic set written_at = written_at - interval '7 hours'`)
	o.restartSaver(t)
	has := func(text string) bool {
		return slices.ContainsFunc(o.committed(t, o.items()), func(r *kgo.Record) bool { return bytes.Contains(r.Value, []byte(text)) })
	}
	until(t, "Kafka has removed the payloads", func(context.Context) (bool, error) { return !has("erased"), nil })
	require.True(t, has("stays 2"))
}

// PostgreSQL lacks the index after a kill that follows the write, and after a restore.
//
//suite:full
func TestSavedRecordsAreFoundAgainInTheirTopic(t *testing.T) {
	t.Parallel()
	o := startBilling(t)
	at := o.feedOld(t, bill(1, "R1", 100, usualAccount), bill(1, "R1", 90, usualAccount), bill(1, "R1", 80, usualAccount))
	o.expireAll(t)

	o.f.kill(t)
	o.asOwner(t, `delete from dedup_saved`)
	o.asOwner(t, `update dedup_saved_topic set applied = 0`)
	o.asOwner(t, `insert into dedup_unsaved (seen_at, due_at, topic, partition, "offset")
		select seen_at, now(), origin_topic, origin_partition, origin_offset from dedup_sighting where state = 'open'`)
	o.asOwner(t, `delete from dedup_lease`)
	o.f = o.start(t, 0)
	o.awaitSQL(t, nothingUnsaved)
	require.Equal(t, client.StateReleased, o.resent(t, "release", at[1].String()).State)

	// A mirror has other topic IDs and offsets.
	o.f.term(t)
	mirrored := o.committed(t, o.items())[1:]
	o.recreateTopic(t, o.items(), map[string]*string{"cleanup.policy": new("compact")})
	o.recreateTopic(t, o.duplicates, nil)
	producer, err := kgo.NewClient(kgo.SeedBrokers(o.brokers...))
	require.NoError(t, err)
	defer producer.Close()
	for _, rec := range mirrored {
		require.NoError(t, producer.ProduceSync(t.Context(), &kgo.Record{Topic: rec.Topic, Key: rec.Key, Value: rec.Value, Headers: rec.Headers}).FirstErr())
	}
	o.asOwner(t, `delete from dedup_lease`)
	o.asOwner(t, `update dedup_saved set role = 'stale'`)
	o.f = o.start(t, 0)
	o.awaitSQL(t, `select bool_and(role <> 'stale') is true and not exists (select from dedup_unsaved) from dedup_saved`)
	o.produce(t, bill(5, "R5", 1, usualAccount), bill(5, "R5", 2, usualAccount), bill(5, "R5", 3, usualAccount)) // they take its old address
	o.awaitHandled(t)
	require.Equal(t, client.StateReleased, o.resent(t, "release", at[2].String()).State)
	values := o.cleanPayloads(t)
	require.Equal(t, bill(1, "R1", 80, usualAccount).Value, values[len(values)-1])
}

func (o *operated) recreateTopic(t *testing.T, name string, settings map[string]*string) {
	t.Helper()
	o.dropTopic(t, name)
	until(t, "the topic is created", func(ctx context.Context) (bool, error) {
		_, err := o.admin.CreateTopic(ctx, 1, 1, settings, name)
		return err == nil, nil
	})
}

func (o *operated) dropTopic(t *testing.T, name string) {
	t.Helper()
	_, err := o.admin.DeleteTopic(t.Context(), name)
	require.NoError(t, err)
}

// An upgraded hub has no items topic, and perhaps no ACL for it.
//
//suite:full
func TestSavedRecordsWaitForTheirTopic(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true, Flows: billingRule}), false)
	o.grantReceipts(t)
	o.ensureTopics(t)
	o.dropTopic(t, o.items())
	o.f = o.start(t, 0)
	o.saveNothing(t) // for a broker without ACLs
	at := o.feedOld(t, bill(1, "R1", 100, usualAccount), bill(1, "R1", 90, usualAccount))
	require.Regexp(t, `(?i)ok +review +1 open item, the oldest`, o.printed(t, "status"))

	o.f.term(t)
	o.asOwner(t, `update dedup_unsaved set queued_at = now() - interval '1 hour'`)
	o.f = o.start(t, 0)
	o.f.awaitMetric(t, "dedup_open_items_unsaved", nil, func(n float64) bool { return n == 1 })
	const finding = `(?is)warn +review +1 open item.*1 not saved.*-items`
	require.Regexp(t, finding, o.printed(t, "status"))
	require.Regexp(t, finding, o.try(t, nil, "doctor").stdout)

	o.allow(t, devservices.UserFilter, acl.Items(acl.Named(o.items()))...)
	o.restartSaver(t)
	o.expireAll(t)
	require.Equal(t, client.StateReleased, o.resent(t, "release", at[1].String()).State)
}

//suite:full
func TestSavedRecordsWaitForAnOpenTransaction(t *testing.T) {
	t.Parallel()
	o := startBilling(t)
	o.saveNothing(t)
	lost := o.feedOld(t, bill(1, "R1", 100, usualAccount), bill(1, "R1", 90, usualAccount))[1]
	o.deleteRecords(t, o.duplicates, 0, -1)

	other, err := kgo.NewClient(kgo.SeedBrokers(o.brokers...), kgo.TransactionalID("other-"+o.id), kgo.TransactionTimeout(10*time.Minute))
	require.NoError(t, err)
	defer other.Close()
	require.NoError(t, other.BeginTransaction())
	require.NoError(t, other.ProduceSync(t.Context(), &kgo.Record{Topic: o.duplicates}).FirstErr())
	hidden := bill(1, "R1", 80, usualAccount)
	hidden.Time = time.Now().Add(-time.Hour)
	o.produce(t, hidden)
	o.awaitSQL(t, `select w_offset = 3 from dedup_position where topic = $1`, o.raw[0])

	o.restartSaver(t)
	o.f.awaitLog(t, "waiting for the open transactions")
	require.NoError(t, other.EndTransaction(t.Context(), kgo.TryAbort))
	o.asOwner(t, `update dedup_unsaved set due_at = now()`)
	o.restartSaver(t)
	o.expireAll(t)
	require.Equal(t, client.StateReleased, o.resent(t, "release", o.books()[2].Place.String()).State)
	o.refused(t, client.CodePayloadExpired, "release", lost.String())
}
