package resume

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

func TestSessionIDsAreOfOneGroup(t *testing.T) {
	t.Parallel()
	ours := sessionIDs("hub.a")
	require.True(t, ours.MatchString("hub.a-12-3"))
	for _, id := range []string{
		"hub.a-1-0-0", "hub.a-eu-0-0", "hubxa-0-0", "my-hub.a-0-0",
		"hub.a-operator", "hub.a-replay-1",
	} {
		require.False(t, ours.MatchString(id), id)
	}
}

func TestOnlyOpenTransactionsWithoutAMemberAreAbandoned(t *testing.T) {
	t.Parallel()
	abandoned := func(members ...kadm.DescribedGroupMember) (ids []string) {
		for _, txn := range withoutMember([]kadm.DescribedTransaction{
			{TxnID: "g-0-0", State: ongoing},
			{TxnID: "g-1-0", State: ongoing},
			{TxnID: "g-2-0", State: ongoing},
			{TxnID: "g-3-0", State: "PrepareCommit"},
			{TxnID: "g-4-0", State: ongoing, Err: kerr.NotCoordinator},
		}, members, sessionIDs("g")) {
			ids = append(ids, txn.TxnID)
		}
		return ids
	}
	static := kadm.DescribedGroupMember{InstanceID: new("g-0-0"), ClientID: "renamed"}
	dynamic := kadm.DescribedGroupMember{ClientID: ClientIDPrefix + "g-1-0"}
	require.Equal(t, []string{"g-2-0"}, abandoned(static, dynamic))
	require.Empty(t, abandoned(static, kadm.DescribedGroupMember{ClientID: "renamed"}), "that member may own any of them")
}
