package integration

import (
	"net/url"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/integration/invariants"
)

// Two raw topics of one name hold records of different tenants at the same offsets.
//
//suite:full
func TestActionsReachTheListedRecordOfARecreatedTopic(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true, Flows: readsX12}), true)
	o.f = o.start(t, 0)
	at := o.feed(t, slices.Concat(versions("acme:x", "k", "a", "b", "same", "c"), []message{order("acme:strict", "1", 5)})...)
	replay := []string{"replay", "--topic", o.raw[0], "--offsets", "0:0-0"}
	actDone[client.Replay](t, o, replay...)
	old := ask[string](t, o.bundle, `select topic_id::text from dedup_position`)
	o.awaitDrained(t)
	o.f.term(t)
	o.deleteTopic(t, o.raw[0])
	o.ensureTopics(t)
	o.connect(t) // a producer holds on to the topic ID it knows
	o.command(t, nil, "topics", "retire", o.raw[0]+"@"+old, "--reason", "recreated")
	o.edit(t, readsX12, readsEDIFACT)
	o.command(t, nil, "config", "activate", "--reason", "test")
	o.f = o.start(t, 0)
	o.produce(t, in(0, versions("beta:x", "k", "w", "x", "same", "y")...)...)
	o.awaitOutputCount(t, 5+1+4)

	listed := func(tenant string) []string { return slices.Sorted(slices.Values(o.openItems(t, "tenant", tenant))) }
	acme, beta := listed("acme"), listed("beta")
	require.Equal(t, "acme:x", o.resent(t, "release", acme[0]).Scope)
	require.Equal(t, "a a w b", o.cleanValues(t))
	require.Equal(t, []string{old + "/0/1", old + "/0/2", old + "/0/3", old + "/0/4"}, acme)
	require.Equal(t, "acme:x", o.f.asked(t, "/v1/explain", "place", acme[1])["scope"])

	// An address from before the recreation could mean either record.
	o.refused(t, acme[1], "release", at[2].String())
	for _, path := range []string{"/v1/explain", "/v1/diff", "/v1/sightings/payload"} {
		_, text, err := o.f.get(t.Context(), path+"?place="+url.QueryEscape(at[2].String()))
		require.NoError(t, err)
		require.Contains(t, text, beta[1], path)
	}
	o.refused(t, "recreated", replay...)

	require.Equal(t, "beta:x", o.resent(t, "release", beta[1]).Scope)
	require.Equal(t, acme[1:], listed("acme"), "an item with the same address and payload stays open")
	for _, rec := range o.committed(t, o.duplicates) {
		if string(rec.Value) == "c" {
			require.Equal(t, "acme:x", actDone[client.DismissResponse](t, o, "dismiss", invariants.PlaceOf(rec).String()).Items[0].Scope)
		}
	}
	require.Equal(t, "NEW", o.resent(t, "redrive", "--reason-code", "key.not_found").Verdict)
	require.Equal(t, acme[1:2], listed("acme"))
	require.Equal(t, []string{beta[0], beta[2]}, listed("beta"))
}

// A mirror can have a record at its old address. Both dead letters then have one ID, so one redrive serves both.
//
//suite:full
func TestOneRedriveClosesTheItemsOfARecordAndItsMirroredCopy(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true, Flows: readsX12}), true)
	o.f = o.start(t, 0)
	o.feed(t, order("acme:strict", "1", 5), order("acme:strict", "2", 5))
	o.awaitDrained(t)
	o.f.term(t)

	old := ask[string](t, o.bundle, `select topic_id::text from dedup_position`)
	originals := o.committed(t, o.raw[0])
	o.deleteTopic(t, o.raw[0])
	o.ensureTopics(t)
	o.connect(t)
	o.command(t, nil, "topics", "retire", o.raw[0]+"@"+old, "--reason", "mirrored")
	for _, r := range originals {
		copied := &kgo.Record{Topic: r.Topic, Key: r.Key, Value: r.Value, Headers: r.Headers, Timestamp: r.Timestamp}
		require.NoError(t, o.client.ProduceSync(t.Context(), copied).FirstErr())
	}
	o.f = o.start(t, 0)
	o.awaitOutputCount(t, 4)
	require.Len(t, o.openItems(t), 4)
	o.changeRules(t, readsX12, readsEDIFACT)

	o.resent(t, "redrive", old+"/0/0")
	require.Len(t, o.openItems(t), 3)
	actDone[client.ResendResponse](t, o, "redrive", "--reason-code", "key.not_found")
	require.Empty(t, o.openItems(t))
	require.Len(t, o.committed(t, o.raw[0]), 4)
}
