package integration

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
)

// launchAction starts an action without waiting for it.
func (o *operated) launchAction(t *testing.T, args ...string) *filter {
	t.Helper()
	binary, err := shared.binary()
	require.NoError(t, err)
	return o.launchCommand(t, binary, strings.Join(args, " ")+" --reason INC-88", "DEDUP_SERVER="+o.f.url)
}

// The processes are killed at the worst moment: Kafka has committed, and PostgreSQL does
// not know. Then PostgreSQL is restored to a time before all actions.
//
//suite:full
func TestActionsSurviveKillAndRestore(t *testing.T) {
	t.Parallel()
	b, pg := bundleOnOwnPostgres(t, actionSetup)
	o := operate(t, b, true)
	o.f = o.start(t, 0)
	dead := o.feedDead(t, order("acme:strict", "1", 5))[0]
	o.changeRules(t, readsX12, readsEDIFACT)
	backup := o.copyData(t, pg)
	var orders []message
	for i := range 30 {
		orders = append(orders, order("acme:edifact", fmt.Sprint(i), 5))
	}
	accepted := o.feed(t, orders...)
	o.due("replay r", accepted...)
	drift := o.feed(t, order("acme:edifact", "0", 6))[0]
	o.due("release", drift)
	o.due("replay r", drift)
	release, redrive := []string{"release", drift.String()}, []string{"redrive", dead.String()}
	replay := []string{"replay", "--topic", o.raw[0], "--offsets", "0:0-31", "--id", "r"}

	// One replay transaction commits, and the next attempt cannot store its receipt.
	o.asOwner(t, `alter table dedup_replay add constraint stalled check (doc->>'seq' = '0')`)
	replaying := o.launchAction(t, append(replay, "--rate", "8/s")...)
	replaying.awaitLog(t, "stalled")
	replaying.kill(t)
	o.asOwner(t, `alter table dedup_replay drop constraint stalled`)

	o.asOwner(t, `alter table dedup_resend add constraint stalled check (state <> 'sent')`)
	o.asOwner(t, `insert into dedup_lease values ('infinity', gen_random_uuid(), 'operator')`) // until both are queued
	o.launchAction(t, release...)
	o.launchAction(t, redrive...)
	o.awaitSQL(t, `select count(*) = 2 from dedup_resend`)
	o.asOwner(t, `delete from dedup_lease`)
	o.f.awaitLog(t, `check constraint`)
	o.f.kill(t)
	o.asOwner(t, `alter table dedup_resend drop constraint stalled`)
	o.f = o.start(t, 0)
	released, redriven := o.resent(t, release...), o.resent(t, redrive...)

	replaying = o.launchAction(t, append(replay, "--rate", "1/s")...)
	o.awaitSQL(t, `select (doc->>'seq')::int > 1 from dedup_replay`)
	require.Equal(t, client.ReplayCancelled, actDone[client.Replay](t, o, "replay", "--cancel", "--id", "r").State)
	code, log := replaying.ends(t)
	require.Equal(t, 1, code, log)
	require.EqualValues(t, 30, actTwice[client.Replay](t, o, replay...).Counts.New)

	// Both reopens survive the restore. Recovery finds the copy that followed the first.
	reopen := func(i int) {
		actDone[client.Reopening](t, o, "reopen", "acme:edifact", orders[i].Want.Key)
		o.asked.Reopened[accepted[i]] = true
	}
	reopen(1)
	o.feed(t, orders[1])
	reopen(2)

	o.f.kill(t)
	o.putBack(t, pg, backup)
	require.EqualValues(t, 30, actDone[client.Replay](t, o, replay...).Counts.New)
	o.f = o.start(t, 0)
	require.Equal(t, redriven.To, o.resent(t, redrive...).To)
	require.Equal(t, released.To, o.resent(t, release...).To)
	o.feed(t, order("acme:strict", "1", 5), orders[0])
	o.awaitSQL(t, `select count(*) = 0 from dedup_sighting where state = 'open'`)
	require.Equal(t, "redrive release reopen reopen replay", ask[string](t, b, `select string_agg(kind, ' ' order by kind) from dedup_action where detail->>'outcome' = 'done'`))
	before := len(o.committed(t, o.clean[0]))
	o.feed(t, orders[1], orders[2])
	clean := o.committed(t, o.clean[0])[before:]
	require.Len(t, clean, 1)
	require.Equal(t, orders[2].Value, clean[0].Value)
	o.verify(t)
}
