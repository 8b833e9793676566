package app

import (
	"context"
	"errors"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"dedupledger/internal/connect/clients"
	"dedupledger/internal/monitor"
	"dedupledger/internal/rules"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
	"dedupledger/processor"
	"dedupledger/topics"
)

// registrar is the ledger as the filter uses it: registrations go through the
// tiers, so that they are seen; a rejection is PostgreSQL's alone.
type registrar struct {
	*ledger.Tiers
	cold *cold.Ledger
}

// Reject closes the row of a record that an output refused.
func (r registrar) Reject(ctx context.Context, claim ledger.Claim, reg *ledger.Registration, reason string) error {
	return r.cold.Reject(ctx, claim, reg, reason)
}

// errDeactivated ends a filter whose rules are not the active ones any more.
var errDeactivated = errors.New("other rules were made active")

// filter runs filters, one after the other: each as long as its rules are active.
//
// One that runs when other rules are made active stops within a few seconds, as at
// a shutdown: the batch in hand is committed, then its members leave the group, so
// that a process with the active rules has the partitions at once. It does not end:
// it waits, not ready, until its rules are active again or it is stopped. What it
// registers in those seconds is as what it registered before them.
func (a *app) filter(ctx context.Context, newProcessor func(prometheus.Registerer, <-chan struct{}) *processor.Processor) error {
	for {
		if err := a.awaitRules(ctx); err != nil {
			if ctx.Err() != nil {
				return nil //nolint:nilerr // told to stop while waiting
			}
			return err
		}
		err := a.filterOnce(ctx, newProcessor)
		if err != nil || ctx.Err() != nil {
			return err
		}
	}
}

func (a *app) filterOnce(ctx context.Context, newProcessor func(prometheus.Registerer, <-chan struct{}) *processor.Processor) error {
	reg := &monitor.ScopedRegisterer{Registerer: a.reg}
	defer reg.UnregisterAll()
	leaving := make(chan struct{})
	var once sync.Once
	leave := func() { once.Do(func() { close(leaving) }) }
	p := newProcessor(reg, leaving)
	a.ready.FilterStarted(p, a.redisStatus, a.admission.Reason)
	defer a.ready.FilterStopped()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var beside sync.WaitGroup
	beside.Go(func() { a.watcher().Watch(ctx, "stopping to filter", func(string) { leave(); cancel(errDeactivated) }) })
	beside.Go(func() {
		select {
		case <-a.Leaving:
			leave()
		case <-ctx.Done():
		}
	})
	err := p.Run(ctx)
	cancel(nil)
	beside.Wait()
	return err
}

// does is what this process is for, in words.
func (a *app) does() string {
	if a.component == componentAPI {
		return "serving the API"
	}
	return "filtering"
}

func (a *app) processorConfig(router *topics.Router, input topics.Input, keyer rules.Keyer) processor.Config {
	c := a.Config
	return processor.Config{
		Principal: clients.Principal(a.Config.Kafka),
		Brokers:   c.Kafka.Brokers, Group: c.Kafka.Group, Slot: a.slot.Number, Slots: a.slots, Sessions: c.Processor.Sessions,
		Static: c.Processor.StaticMembership, Rebalance: c.Kafka.RebalanceTimeout, Transaction: c.Kafka.TransactionTimeout,
		Session: c.Kafka.SessionTimeout, FetchMax: c.Kafka.FetchMax, Compression: c.Kafka.Compression,
		MaxRecord: c.Topics.MaxRecordBytes, PayloadCopies: int64(c.Duplicates.PayloadCopies), BatchRecords: c.Processor.BatchRecords, ChunkRecords: c.Processor.ChunkRecords,
		BatchWait: c.Processor.BatchWait, StallExit: c.Processor.StallExit, ShutdownGrace: c.Processor.ShutdownGrace,
		Counters: a.verdicts, Router: router, Input: input, Keyer: keyer,
		Ledger: processor.Ledger{ID: a.cold.ID(), Registrar: registrar{a.tiers, a.cold}, Positions: a.cold, Rights: a.cold, Memory: a.tiers},
		Log:    a.Log, ClientOptions: append(a.kafkaOptions(), a.ClientOptions...),
	}
}

// tellStop logs that the filter was told to stop: the batch in hand may take
// the whole grace. The function it returns waits for the line.
func (a *app) tellStop(ctx context.Context) (wait func()) {
	told := make(chan struct{})
	unset := context.AfterFunc(ctx, func() {
		defer close(told)
		a.Log.Info("stopping: the batch in hand is finished first", "grace", a.Config.Processor.ShutdownGrace.String())
	})
	return func() {
		if !unset() {
			<-told
		}
	}
}

// tellLeaving logs that the next stop is for good. The function it returns ends
// the waiting for that.
func (a *app) tellLeaving() (end func()) {
	over, told := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(told)
		select {
		case <-over:
		case <-a.Leaving:
			a.Log.Info("told to leave: with the next stop this process leaves the group")
		}
	}()
	return func() {
		close(over)
		<-told
	}
}
