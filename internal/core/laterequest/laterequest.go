// Package laterequest keeps a delayed request out of a producer's next transaction.
// Before Kafka 4.0 (KIP-890), a producer's transactions share one epoch:
//
//	EndTxn of batch 1 is delayed, and its retry on a new connection commits
//	batch 2 produces its outputs
//	the delayed EndTxn arrives and commits them without their offsets
//
// A new client has a new epoch, so brokers reject the delayed request.
package laterequest

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var errLateRequest = errors.New("a request of the last transaction got no response and may still reach Kafka, so the producer needs a new epoch")

// Guard watches one client. Pass it to kgo.WithHooks.
type Guard struct {
	sharedEpoch atomic.Bool
	unanswered  atomic.Int64
}

func changesTransaction(key int16) bool {
	return key == kmsg.Produce.Int16() || key == kmsg.TxnOffsetCommit.Int16() || key == kmsg.EndTxn.Int16()
}

// OnBrokerWrite implements kgo.HookBrokerWrite.
func (g *Guard) OnBrokerWrite(_ kgo.BrokerMetadata, key int16, written int, _, _ time.Duration, _ error) {
	if key == kmsg.AddPartitionsToTxn.Int16() { // only the old protocol sends it
		g.sharedEpoch.Store(true)
	}
	if written > 0 && changesTransaction(key) {
		g.unanswered.Add(1)
	}
}

// OnBrokerRead implements kgo.HookBrokerRead.
func (g *Guard) OnBrokerRead(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, err error) {
	if err == nil && changesTransaction(key) {
		g.unanswered.Add(-1)
	}
}

// Check fails if the client must be replaced. Call it before each transaction.
func (g *Guard) Check() error {
	if g.sharedEpoch.Load() && g.unanswered.Load() > 0 {
		return errLateRequest
	}
	return nil
}
