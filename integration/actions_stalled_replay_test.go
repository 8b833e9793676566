package integration

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
)

// A stalled replay wakes up after another has finished its work. After a restore, the filter
// recovers from a clean topic that holds the records of a release, a redrive and that replay.
//
//suite:full
func TestAStalledReplayAndARestore(t *testing.T) {
	t.Parallel()
	b, pg := bundleOnOwnPostgres(t, setup{Partitions: 1, NoTopics: true})
	o := operate(t, b, true)
	o.f = o.start(t, 0)
	o.asOwner(t, `insert into dedup_scope (scope, gate) values ('acme:api', 2)`)
	refused := order("acme:api", "1", 5)
	accepted := refused.Want
	refused.Want.Code = "scope.fed_by_api"
	dead := o.feed(t, refused)[0]
	o.redriven[dead] = accepted
	o.asOwner(t, `update dedup_scope set gate = 1`)
	backup := o.copyData(t, pg)
	var orders []message
	for i := range 20 {
		orders = append(orders, order("acme:edifact", fmt.Sprint(i), 5))
	}
	o.due("replay r", o.feed(t, orders...)...)
	drift := o.feed(t, order("acme:edifact", "0", 6))[0]
	o.due("release", drift)
	o.due("replay r", drift)
	o.due("redrive", dead)

	require.Equal(t, client.StateReleased, o.resent(t, "release", drift.String()).State)
	require.Equal(t, "NEW", o.resent(t, "redrive", dead.String()).Verdict)
	replay := []string{"replay", "--topic", o.raw[0], "--offsets", "0:0-21", "--id", "r"}
	stalled := o.launchAction(t, append(replay, "--rate", "1/s")...)
	o.awaitSQL(t, `select count(*) > 0 from dedup_replay where doc->>'seq' <> '0'`)
	stalled.freeze(t)
	require.EqualValues(t, 20, actDone[client.Replay](t, o, replay...).Counts.New)
	stalled.thaw(t)
	code, log := stalled.ends(t)
	require.Zero(t, code, log)

	o.f.term(t)
	o.vacate(t)
	o.putBack(t, pg, backup)
	o.f = o.start(t, 0)
	o.feed(t, orders[0], order("acme:api", "1", 5))
	o.verify(t)
}
