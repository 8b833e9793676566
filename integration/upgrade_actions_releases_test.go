//go:build tools && releases

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/dev/released"
	"dedupledger/ledger"
)

// Release 0.2.0 opened an item for each identical copy, and its receipts have no topic ID.
func TestUpgradeKeepsReviewItemsUsable(t *testing.T) {
	t.Parallel()
	o := operateRelease(t, released.V020, setup{Partitions: 1})
	o.f = o.startReleased(t, released.V020, 0)
	o.asOwner(t, `insert into dedup_scope (scope, gate) values ('acme:api', 2)`)
	dead := o.feed(t, versions("acme:api", "k", "dead")...)[0]
	o.asOwner(t, `update dedup_scope set gate = 1`)
	at := o.feed(t, versions("acme:x", "k", "a", "b", "b", "b", "c", "c", "d")...)
	first := o.resent(t, "release", at[1].String())
	require.Len(t, o.openItems(t), 6)

	o.f.term(t)
	o.upgrade(t)
	o.f = o.start(t, 0)
	o.awaitSQL(t, `select bool_and(doc ? 'rowKey') from dedup_resend`)
	require.Len(t, o.openItems(t), 4, "the copies of the released payload are closed")
	later := o.feed(t, versions("acme:x", "k", "b", "e", "e")...)
	require.Len(t, o.openItems(t), 5, "a new payload has one item")
	require.Equal(t, first.DedupID, o.resent(t, "release", at[2].String()).DedupID)
	o.asOwner(t, `delete from dedup_resend; delete from dedup_journal`) // only the receipts are left
	require.Equal(t, first.DedupID, o.resent(t, "release", later[0].String()).DedupID)

	second := o.resent(t, "release", later[1].String())
	require.Equal(t, second.DedupID, o.resent(t, "release", later[2].String()).DedupID)
	o.resent(t, "release", at[5].String(), "--again") // a later version has been delivered
	require.Equal(t, "DRIFT", o.f.asked(t, "/v1/explain", "place", at[6].String())["place"].(map[string]any)["status"])
	actDone[client.DismissResponse](t, o, "dismiss", at[6].String())
	o.expireRaw(t, dead.Offset+1)
	require.Equal(t, "NEW", o.resent(t, "redrive", "--reason-code", "scope.fed_by_api").Verdict)
	require.Empty(t, o.openItems(t))

	require.EqualValues(t, 3, actDone[client.Replay](t, o, "replay", "--topic", o.raw[0], "--offsets", "0:1-10").Counts.Released)
	require.Equal(t, "a b e c dead a b c e", o.cleanValues(t))
}

// Release 0.3.0 left the items of delivered payloads open, and stored no keys with a release.
func TestUpgradeKnowsEarlierDeliveries(t *testing.T) {
	t.Parallel()
	o := operateRelease(t, released.V030, setup{Partitions: 1, Flows: deliveredSetup.Flows})
	o.f = o.startReleased(t, released.V030, 0)
	keyed := o.feed(t, versions("acme:x", "k", "a", "b", "c")...)
	o.awaitSQL(t, `select bool_and(w_offset = d_offset) from dedup_position`)
	actDone[client.Reopening](t, o, "reopen", "acme:x", "k")
	o.feed(t, versions("acme:x", "k", "b")...)
	at := o.feed(t, invoiceIn(1, "08", "77", "10"), invoiceIn(2, "08", "77", "20"), invoiceIn(2, "09", "77", "20"))
	o.resent(t, "release", at[2].String())
	require.Len(t, o.openItems(t), 3)

	o.feed(t, invoiceIn(3, "10", "77", "10"))
	require.Len(t, o.openItems(t), 3, "the release does not see a change back")
	o.f.term(t)

	o.upgrade(t)
	o.f = o.start(t, 0)
	o.awaitSQL(t, `select bool_and(doc ? 'rowKey') from dedup_resend`)
	o.refused(t, "--again", "release", at[1].String())
	o.refused(t, "--again", "release", keyed[1].String())
	back := o.feed(t, invoiceIn(4, "11", "77", "10"))[0]
	require.ElementsMatch(t, []string{keyed[2].String(), back.String()}, o.openItems(t))
	o.resent(t, "release", keyed[2].String(), back.String())
	require.Len(t, o.committed(t, o.clean[0]), 6)
}

func TestUpgradeNamesOpenOtherDocuments(t *testing.T) {
	t.Parallel()
	o := operateRelease(t, released.V040, setup{Partitions: 1, Flows: billingRule})
	o.f = o.startReleased(t, released.V040, 0)
	at := o.feed(t, bill(1, "R1", 100, usualAccount), bill(1, "R2", 100, usualAccount), bill(1, "R1", 90, usualAccount), bill(2, "R1", 80, usualAccount))
	o.f.term(t)

	o.upgrade(t)
	o.f = o.start(t, 0)
	require.Equal(t, []string{at[1].String()}, o.openItems(t, "reason", ledger.ReasonOtherDocument))
}
