package integration

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/core/acl"
	"dedupledger/internal/dev/devservices"
	"dedupledger/topics"
)

// A consumer of the first clean topic writes its results to the second raw topic, as docs/engineer/add-a-topic.md
// says. It forwards all other headers, and so also the first stage's scope.
//
//suite:full
func TestASecondStageDeliversEachResultOnce(t *testing.T) {
	t.Parallel()
	b := newBundle(t, fanOutSetup())
	(&operated{bundle: b}).edit(t, "topics:\n", "topics:\n  scope_from: [header, key]\n")
	f := newFanOut(t, b, true)
	f.f = f.start(t, 0)
	resultsFrom := func(first, count int) (results []*kgo.Record) {
		var inputs []*kgo.Record
		until(t, "the first stage's deliveries", func(context.Context) (bool, error) {
			inputs = f.committedIn(t, f.clean[0])
			return len(inputs) == first+count, nil
		})
		for _, in := range inputs[first:] {
			headers := slices.DeleteFunc(slices.Clone(in.Headers), func(h kgo.RecordHeader) bool { return h.Key == topics.HeaderKey })
			headers = append(headers, kgo.RecordHeader{Key: topics.HeaderKey, Value: []byte(header(in, topics.HeaderID))})
			results = append(results, &kgo.Record{Key: in.Key, Value: in.Value, Headers: headers})
		}
		return results
	}

	require.Equal(t, "NEW NEW", f.verdictsOfPlain(t, f.billing, orderOf(1, 5), orderOf(2, 5)))
	require.Equal(t, "NEW NEW", f.verdictsOfPlain(t, f.shipping, resultsFrom(0, 2)...))
	require.Equal(t, "SEEN SEEN", f.verdictsOfPlain(t, f.shipping, resultsFrom(0, 2)...), "the consumer has crashed before its commit")

	replay := []string{"replay", "--topic", f.billing, "--since", "1h", "--id"}
	actDone[client.Replay](t, f.operated, append(replay, "same")...)
	require.Equal(t, "SEEN SEEN", f.verdictsOfPlain(t, f.shipping, resultsFrom(2, 2)...))
	actDone[client.Replay](t, f.operated, append(replay, "anew", "--new-id")...)
	require.Equal(t, "NEW NEW", f.verdictsOfPlain(t, f.shipping, resultsFrom(4, 2)...))
}

// forwarding returns a stage's result with all headers of its input.
func forwarding(in *kgo.Record, value string) *kgo.Record {
	return &kgo.Record{Key: in.Key, Value: []byte(value), Headers: in.Headers}
}

//suite:full
func TestAResultThatItsOwnInputHoldsIsADeadLetter(t *testing.T) {
	t.Parallel()
	f := newFanOut(t, newBundle(t, fanOutSetup()), false)
	f.f = f.start(t, 0)
	require.Equal(t, "NEW NEW DRIFT", f.verdictsOfPlain(t, f.billing, orderOf(1, 5), orderOf(2, 5), orderOf(2, 6)))
	require.Equal(t, "NEW", f.verdictsOfPlain(t, f.billing, orderOf(3, 5)))
	f.resent(t, "release", f.billing+"/0/2")
	inputs := f.committed(t, f.clean[0])

	t.Log("an equal result, a changed one, its repetition, and that of a later version")
	equal := string(inputs[0].Value)
	outputs := f.outputsOf(t, f.shipping,
		forwarding(inputs[0], equal), forwarding(inputs[1], "b"), forwarding(inputs[1], "b"), forwarding(inputs[3], "c"))
	for _, o := range outputs {
		require.Equal(t, "INVALID stage.forwarded_id", o.Verdict.String()+" "+o.Reason, o.Origin)
	}
	require.Len(t, f.committed(t, f.deadLetter), 4)
	require.Equal(t, []string{"INVALID 4"}, ask[[]string](t, f.bundle,
		`select array(select status || ' ' || count(*) from dedup_sighting where state = 'open' group by status)`))
	explained := f.command(t, f.f.server(), "explain", f.shipping+"/0/0")
	require.Contains(t, explained, "dedup init TOPIC --id dedup-key")

	t.Log("a retry for the same clean topic, a producer's copy and another message's dedup-id are mere resends")
	require.Equal(t, "SEEN", f.verdictsOfPlain(t, f.billing, forwarding(inputs[0], equal)))
	unrelated := orderOf(3, 5)
	unrelated.Headers = append(unrelated.Headers, kgo.RecordHeader{Key: topics.HeaderID, Value: []byte(header(inputs[1], topics.HeaderID))})
	require.Equal(t, "SEEN SEEN", f.verdictsOfPlain(t, f.shipping, orderOf(3, 5), unrelated))

	t.Log("the remedy delivers them")
	f.changeRules(t, "topics:\n", "topics:\n  ids: {"+f.shipping+": dedup-key}\n")
	f.allow(t, devservices.UserFilter, acl.Output(acl.Named(f.shipping))...)
	for _, topic := range slices.Concat(f.raw, f.outputs()) {
		f.allow(t, devservices.UserMaker, acl.Output(acl.Named(topic))...)
	}
	f.command(t, nil, "topics", "separate", f.shipping, "--own-ids", "--reason", "test")

	var verdicts []string
	for _, item := range actDone[client.ResendResponse](t, f.operated, "redrive", "--reason-code", "stage.forwarded_id").Items {
		verdicts = append(verdicts, item.Verdict)
	}
	require.Equal(t, "NEW NEW SEEN DRIFT", strings.Join(verdicts, " "))
}

// Each of these deliveries has a dedup-id of its own, and not all of them name a first version.
//
//suite:full
func TestResultsOfReleasesAndReplaysAreDeadLettersToo(t *testing.T) {
	t.Parallel()
	f := newFanOut(t, newBundle(t, fanOutSetup()), false)
	f.f = f.start(t, 0)
	file := func(total int) *kgo.Record {
		return event("acme:edifact", string(order("acme:edifact", "1", total).Value))
	}
	require.Equal(t, "NEW DRIFT NEW SEEN NEW DRIFT", f.verdictsOfPlain(t, f.billing,
		orderOf(1, 5), orderOf(1, 6), orderOf(2, 5), orderOf(2, 5), file(5), file(6)))
	actDone[client.Replay](t, f.operated, "replay", "--topic", f.clean[0], "--since", "1h", "--id", "anew", "--new-id")
	f.resent(t, "release", f.billing+"/0/1")
	f.resent(t, "release", f.billing+"/0/3", "--again")
	f.resent(t, "release", f.billing+"/0/5")

	var results []*kgo.Record
	for _, in := range f.committed(t, f.clean[0]) {
		results = append(results, forwarding(in, string(in.Value)), forwarding(in, string(orderOf(1, 5).Value)))
	}
	require.Len(t, results, 18)
	for _, o := range f.outputsOf(t, f.shipping, results...) {
		require.Equal(t, "INVALID stage.forwarded_id", o.Verdict.String()+" "+o.Reason, o.Origin)
	}
}

// The old ID's items are released under other IDs, so their deliveries name no first version.
//
//suite:full
func TestResultsOfARepairedIDAreDeadLettersToo(t *testing.T) {
	t.Parallel()
	f := newFanOut(t, newBundle(t, fanOutSetup()), false)
	f.edit(t, "topics:\n", "topics:\n  ids: {"+f.billing+": /order}\n")
	f.f = f.start(t, 0)
	require.Equal(t, "NEW DRIFT DRIFT", f.verdictsOfPlain(t, f.billing, statusEvents("packed", "shipped", "delivered")...))
	f.edit(t, ": /order}", ": /event}")
	f.command(t, nil, "config", "activate", "--wrong-keys", f.billing)
	require.Zero(t, f.act(t, "release", "--blocking", f.billing).code)

	var results []*kgo.Record
	for _, in := range f.committed(t, f.clean[0]) {
		results = append(results, forwarding(in, string(in.Value)))
	}
	require.Len(t, results, 3)
	for _, o := range f.outputsOf(t, f.shipping, results...) {
		require.Equal(t, "INVALID stage.forwarded_id", o.Verdict.String()+" "+o.Reason, o.Origin)
	}
}

// The ledger has corrected two results, and waits at the third, when the filter is killed.
//
//suite:full
func TestACrashAfterTheCorrectionGivesOneDeadLetter(t *testing.T) {
	t.Parallel()
	f := newFanOut(t, newBundle(t, fanOutSetup()), false)
	f.f = f.start(t, 0, expiresSoon(oneSession)...)
	require.Equal(t, "NEW NEW NEW", f.verdictsOfPlain(t, f.billing, orderOf(1, 5), orderOf(2, 5), orderOf(3, 5)))
	inputs := f.committed(t, f.clean[0])

	gate, err := pgx.Connect(t.Context(), f.db.OwnerURL)
	require.NoError(t, err)
	t.Cleanup(func() { _ = gate.Close(context.WithoutCancel(t.Context())) })
	_, err = gate.Exec(t.Context(), `select pg_advisory_lock(1);
		create function stall() returns trigger language plpgsql as 'begin perform pg_advisory_xact_lock(1); return new; end';
		create trigger stall before update on dedup_sighting for each row
		when (new.status = 'INVALID' and new.origin_offset = 2) execute function stall()`)
	require.NoError(t, err)

	f.sendPlain(t, f.shipping, forwarding(inputs[0], string(inputs[0].Value)), forwarding(inputs[1], "b"), forwarding(inputs[2], "c"))
	f.awaitSQL(t, `select count(*) = 2 from dedup_sighting where status = 'INVALID'`)
	f.f.kill(t)
	require.Empty(t, f.committedIn(t, f.deadLetter), "the batch was not committed")
	_, err = gate.Exec(t.Context(), `select pg_advisory_unlock(1); drop function stall cascade`)
	require.NoError(t, err)

	f.f = f.start(t, 0, oneSession)
	for _, o := range f.outputsOf(t, f.shipping) {
		require.Equal(t, "INVALID stage.forwarded_id", o.Verdict.String()+" "+o.Reason, o.Origin)
	}
	require.Len(t, f.committed(t, f.deadLetter), 3)
	require.Equal(t, []string{"INVALID open 3"}, ask[[]string](t, f.bundle,
		`select array(select concat_ws(' ', status, state, count(*)) from dedup_event group by status, state)`))
	require.Zero(t, f.sumOf(t, `select count(*) from dedup_ledger where retry_count > 0 or drift_count > 0`))
}

// The stage passes the tenant on in the record key, as docs/engineer/add-a-topic.md says.
//
//suite:full
func TestAnErasureFindsAHashedTenantInASecondStage(t *testing.T) {
	t.Parallel()
	f := newFanOut(t, newBundle(t, fanOutSetup()), false)
	f.edit(t, "topics:\n", "topics:\n  ids:\n    "+f.billing+": {id: /id, tenant: 'header:tenant', flow: orders}\n    "+f.shipping+": dedup-key\n")
	f.f = f.start(t, 0)
	require.Equal(t, "NEW", f.verdictsOfPlain(t, f.billing, event("any", `{"id":1}`, "tenant=Globex GmbH")))

	in := f.committedIn(t, f.clean[0])[0]
	tenant, _, _ := strings.Cut(header(in, topics.HeaderScope), ":")
	require.Equal(t, "NEW", f.verdictsOfPlain(t, f.shipping, event(tenant+":invoices", "{}", "dedup-key="+header(in, topics.HeaderID))))
	f.awaitDrained(t)
	f.erase(t, "Globex GmbH")
	require.Zero(t, f.sumOf(t, `select count(*) from dedup_ledger`))
}
