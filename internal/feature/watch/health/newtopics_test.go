package health

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/processor"
)

type changingFilter struct{ status processor.Status }

func (f *changingFilter) Status() processor.Status { return f.status }

func TestNewTopicsLeaveTheOthersReady(t *testing.T) {
	t.Parallel()
	f, r, onlyNew := &changingFilter{}, ForFilter(), true
	r.FilterStarted(f, pingsSucceed, func() string { return "ok" }, func() (string, bool) { return "", false })
	r.SetNewTopics(func(topic string) bool { return topic == "new" }, func() bool { return onlyNew })
	ready := func(waiting []string, held ...processor.BlockedPartition) bool {
		f.status = processor.Status{Sessions: 1, Waiting: waiting, Blocked: held}
		_, ready := r.body()
		return ready
	}
	require.False(t, ready([]string{"new/0"}), "a starting process waits for all partitions")
	require.True(t, ready(nil, processor.BlockedPartition{Partition: "new/0", Reason: "topics"}))
	require.True(t, ready([]string{"new/0"}))
	require.False(t, ready([]string{"old/0"}))
	require.False(t, ready(nil, processor.BlockedPartition{Partition: "old/0", Reason: "topics"}))
	require.False(t, ready(nil, processor.BlockedPartition{Partition: "new/0", Reason: "other_ledger"}))

	r.SetMissingACLs("WRITE on topic clean.new")
	require.True(t, ready(nil, processor.BlockedPartition{Partition: "new/0", Reason: "rights"}))
	onlyNew = false
	require.False(t, ready(nil))
}
