package integration

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/integration/invariants"
	"dedupledger/internal/core/acl"
	"dedupledger/internal/dev/devservices"
)

//suite:full
func TestActionsAfterARuleChange(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 2, NoTopics: true, Flows: readsX12 + "\n" + `- {match: "beta:short", window: 1s}`}), true)
	o.f = o.start(t, 0)
	x12 := invariants.PurchaseOrder("acme:strict", 1, 5) // has no key after the change
	at := o.feed(t, x12, x12, windowed("beta:short", "k", "v", time.Second))
	orders := []message{order("acme:strict", "0", 4)}
	for i := range 101 { // two pages
		orders = append(orders, order("acme:strict", fmt.Sprint(i), 5))
	}
	o.feedDead(t, orders...)
	o.changeRules(t, readsX12, readsEDIFACT)
	o.awaitSQL(t, `select expires_at < now() from dedup_ledger where scope = 'beta:short'`)

	replay := func(args ...string) []string { return append([]string{"replay", "--topic", o.raw[0]}, args...) }
	counts := client.ReplayCounts{New: 2, Seen: 1, Invalid: 102}
	require.Equal(t, counts, actDone[client.Replay](t, o, replay("--since", "1h", "--dry-run")...).Counts)
	require.Equal(t, counts, actTwice[client.Replay](t, o, replay("--since", "1h", "--id", "all")...).Counts)
	o.due("replay all", at[0], at[2])
	o.refused(t, "started with other arguments", replay("--since", "2h", "--id", "all")...)
	o.refused(t, "reversed", replay("--since", "1h", "--until", "2h")...)
	o.refused(t, "reversed", replay("--offsets", "0:9-3")...)
	o.refused(t, "the range is empty", replay("--since", "3h", "--until", "2h")...)
	o.refused(t, "no partition 7", replay("--offsets", "7:0-3")...)
	o.refused(t, "cannot replay to", replay("--since", "1h", "--to-topic", o.raw[0])...)

	side := "side." + o.id
	o.createTopic(t, side, nil)
	o.allow(t, devservices.UserFilter, acl.Output(acl.Named(side))...)
	a, err := o.f.post(t.Context(), "/v1/replays", "", client.ReplayRequest{
		ID: "api", Reason: "INC-88",
		Topic: o.raw[0], Offsets: []string{"0:0-50"}, Tenant: "b*", Key: "k", ToTopic: side, NewID: true,
	})
	require.NoError(t, err)
	require.Equal(t, "api", a.body["id"], a.body)

	require.Contains(t, o.act(t, "redrive", "--reason-code", "key.not_found", "--dry-run").stderr, "102 of 102 records can be sent")
	for action, withoutMatch := range map[string]int{"redrive": 0, "dismiss": 1} {
		require.Equal(t, 2, o.act(t, action, "--reason-code", "key.notfound").code, action)
		require.Equal(t, withoutMatch, o.act(t, action, "--reason-code", "x12.no_iea").code, action)
	}
	redriven := actDone[client.ResendResponse](t, o, "redrive", "--reason-code", "key.not_found", "--tenant", "acme").Items
	require.Len(t, redriven, 102)
	require.Contains(t, o.act(t, "redrive", redriven[0].Place, "--dry-run").stderr, "0 of 1 records can be sent")
	require.Equal(t, []string{"NEW", "DRIFT", "NEW"}, []string{redriven[0].Verdict, redriven[1].Verdict, redriven[101].Verdict})
	o.awaitSQL(t, `select count(*) = 102 from dedup_sighting where state = 'redriven'`)
	o.refused(t, "newer records: 101", replay("--since", "1h", "--id", "all")...)
	require.Equal(t, counts, actDone[client.Replay](t, o, "replay", "--id", "all").Counts, "the range is fixed")

	o.awaitSQL(t, `select state <> 'running' from dedup_replay where id = 'api'`)
	require.Equal(t, client.ReplayDone, o.f.asked(t, "/v1/replays/api")["state"])
	require.Len(t, items(t, o.f.asked(t, "/v1/replays")), 2)
	copies := o.committed(t, side)
	require.Len(t, copies, 1)
	o.verify(t)
	require.NotEqual(t, header(o.outputOf(t, 2).Record, "dedup-id"), header(copies[0], "dedup-id"))

	o.asOwner(t, `delete from dedup_ledger where scope = 'beta:short'`)
	o.refused(t, "1 records could not be judged", replay("--offsets", "0:2-2")...)
}
