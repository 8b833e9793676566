package integration

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
)

var actionSetup = setup{Partitions: 2, NoTopics: true, Flows: readsX12}

func TestActionsReleaseAndReopen(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, actionSetup), false)
	o.f = o.start(t, 0, "DEDUP_DUPLICATES_PAYLOAD_COPIES=1")
	first := order("acme:edifact", "1", 5)
	at := o.feed(t, first, order("acme:edifact", "1", 6), order("acme:edifact", "1", 7), cutOrder("acme:edifact", "2"))

	if o.restricted != "" {
		o.refused(t, "WRITE on topic "+o.topic, "release", at[1].String())
	}
	o.grant(t)
	o.refused(t, "create it with: dedup topics ensure", "release", at[1].String())
	require.Contains(t, o.command(t, nil, "topics", "ensure"), o.topic+": 1 partitions, replication 1, cleanup.policy=compact")

	o.awaitSQL(t, `select max(w_offset) > 0 from dedup_position`) // only then is the verdict final
	o.refused(t, "was NEW", "release", at[0].String())
	o.refused(t, "redrive takes dead letters", "release", o.deadLetter+"/0/0")
	o.refused(t, "still INVALID under the current rules: edifact.no_unz", "redrive", at[3].String())
	o.refused(t, "no record yet", "release", o.duplicates+"/0/999")
	o.refused(t, "expected topic/partition/offset", "release", "nonsense")
	o.refused(t, "not the expected one", "release", at[1].String(), "--sha256", strings.Repeat("0", 64))
	require.GreaterOrEqual(t, ask[int](t, o.bundle, `select count(*) from dedup_action where detail->>'outcome' = 'failed' and reason = 'INC-88'`), 7)
	require.Equal(t, client.StateOpen, o.resent(t, "release", at[1].String(), "--dry-run").State)
	require.Len(t, o.committed(t, o.clean[0]), 1)

	held := o.outputOf(t, 1).String()
	released := actTwice[client.ResendResponse](t, o, "release", at[1].String(), at[2].String()).Items // the second has no payload in duplicates
	o.due("release", at[1], at[2])
	require.Equal(t, client.StateReleased, released[0].State)
	require.NotEqual(t, released[0].DedupID, released[1].DedupID)
	require.Equal(t, released[0].To, o.resent(t, "release", held).To, "the same copy by its other address")
	require.Contains(t, o.act(t, "release", held).stdout, "already released")
	o.awaitSQL(t, `select count(*) = 2 from dedup_sighting s join dedup_action a on a.id = s.action where s.state = 'released' and a.kind = 'release'`)

	reopen := []string{"reopen", "acme:edifact", first.Want.Key}
	require.Equal(t, client.StateOpen, actDone[client.Reopening](t, o, append(reopen, "--dry-run")...).State)
	require.Equal(t, client.StateReopened, actTwice[client.Reopening](t, o, reopen...).State)
	o.asked.Reopened[at[0]] = true
	o.feed(t, first)
	o.refused(t, "already reopened for this reason", reopen...)
	o.refused(t, "no open window", "reopen", "acme:edifact", "unknown")
	o.feed(t, first)
	require.Equal(t, []string{"NEW", "SEEN"}, []string{o.outputOf(t, 4).Status(), o.outputOf(t, 5).Status()})
	o.verify(t)
}
