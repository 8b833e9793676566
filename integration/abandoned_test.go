package integration

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/processor"
)

// TestTransactionOfADeadFilterIsAborted: slot 7 has died in a transaction that would hide
// all later outputs for ten minutes. Another group's transaction must stay open.
func TestTransactionOfADeadFilterIsAborted(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1})
	other := "other." + b.id
	b.createTopic(t, other, nil)
	end := b.openTransactionAs(t, processor.TransactionalID(b.group+"-1", 7, 0), other, 0)
	b.openTransactionAs(t, processor.TransactionalID(b.group, 7, 0), b.clean[0], 0)

	f := b.start(t, 0)
	b.produce(t, b.everywhere("a", 10)...)
	b.checkHandled(t)
	f.awaitLog(t, "aborting the open transaction of a session that left the group")
	f.term(t)
	end(kgo.TryCommit)
	b.checkStopped(t)
}
