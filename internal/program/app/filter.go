package app

import (
	"context"
	"errors"
	"runtime"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"dedupledger/internal/config/clients"
	"dedupledger/internal/core/installation"
	"dedupledger/internal/feature/watch/monitor"
	"dedupledger/internal/keys/decode"
	"dedupledger/internal/program/command/doctor"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
	"dedupledger/processor"
)

// registrar sends registrations through both tiers and rejections to PostgreSQL only.
type registrar struct {
	*ledger.Tiers
	cold *cold.Ledger
}

// Reject closes the row of a record that an output refused.
func (r registrar) Reject(ctx context.Context, claim ledger.FencingToken, reg *ledger.Registration, reason string) error {
	return r.cold.Reject(ctx, claim, reg, reason)
}

// errDeactivated stops a processor whose key rules are no longer active.
var errDeactivated = errors.New("other rules were made active")

// filter runs a processor whenever this process can follow the active rules. When it cannot, it
// commits the current batch and leaves the group, so that an updated process gets the partitions
// at once. It then waits, not ready.
func (a *app) filter(ctx context.Context, newProcessor func(prometheus.Registerer, <-chan struct{}) *processor.Processor) error {
	for {
		if err := a.awaitRules(ctx); err != nil {
			if ctx.Err() != nil {
				return nil //nolint:nilerr // stopped while waiting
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
	a.ready.FilterStarted(p, a.pgOutage.Reason, a.redisStatus, a.kafkaProblem)
	defer a.ready.FilterStopped()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var background sync.WaitGroup
	background.Go(func() {
		a.watcher().Watch(ctx, "stopping the filter", func(string) { leave(); cancel(errDeactivated) })
	})
	background.Go(func() {
		select {
		case <-a.Leaving:
			leave()
		case <-ctx.Done():
			if errors.Is(context.Cause(ctx), installation.ErrReplaced) {
				leave()
			}
		}
	})
	if a.split != nil {
		background.Go(func() { a.split.Run(ctx) })
	}
	err := p.Run(ctx)
	cancel(nil)
	background.Wait()
	return err
}

// activity names the process's work for log lines.
func (a *app) activity() string {
	if a.component == componentAPI {
		return "serving the API"
	}
	return "filtering"
}

func (a *app) processorConfig() processor.Config {
	c, e := a.Config, a.evaluator
	cores := runtime.GOMAXPROCS(0)
	return processor.Config{
		Principal: clients.Principal(a.Config.Kafka),
		Brokers:   c.Kafka.Brokers, Group: c.Kafka.Group, Slot: a.slot.Number, Slots: a.slots, Sessions: c.Sessions(),
		Static: c.Processor.StaticMembership, Rebalance: c.Kafka.RebalanceTimeout, Transaction: c.Kafka.TransactionTimeout,
		Session: c.Kafka.SessionTimeout, FetchMax: c.Kafka.FetchMax, FetchBudget: a.fetchBudget, Compression: c.Kafka.Compression,
		MaxRecord: c.Topics.MaxRecordBytes, PayloadCopies: int64(c.Duplicates.PayloadCopies), BatchRecords: c.Processor.BatchRecords, ChunkRecords: c.Processor.ChunkRecords,
		Parallel: c.SessionCores(cores), Statements: c.SessionStatements(cores),
		BatchWait: c.Processor.BatchWait, StallExit: c.Processor.StallExit, ShutdownGrace: c.Processor.ShutdownGrace,
		Counters: a.verdicts, Router: e.Router, Input: e.Input, Decoder: e, FormatCodes: decode.Codes(), OnBatch: a.onBatch(), Fix: doctor.Fix,
		Ledger: processor.Ledger{
			ID: a.cold.ID(), Registrar: registrar{a.tiers, a.cold}, Positions: a.cold, Privileges: a.cold, Cache: a.tiers,
			Previous: a.cold, Preparer: a, Receipts: a.cold, Items: a.cold,
			LostCleans: a.lostCleans,
		},
		Log: a.Log, OutageLogged: a.outageLogged, ClientOptions: append(a.kafkaOptions(), a.ClientOptions...),
	}
}

// logStop logs when ctx ends, since the current batch may take the whole grace
// period. The returned function waits for that line.
func (a *app) logStop(ctx context.Context) (wait func()) {
	logged := make(chan struct{})
	unset := context.AfterFunc(ctx, func() {
		defer close(logged)
		a.Log.Info("stopping: finishing the current batch", "grace", a.Config.Processor.ShutdownGrace.String())
	})
	return func() {
		if !unset() {
			<-logged
		}
	}
}

// logLeaving logs when Leaving is closed, until the returned function is called.
func (a *app) logLeaving() (end func()) {
	over, logged := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(logged)
		select {
		case <-over:
		case <-a.Leaving:
			a.Log.Info("leave requested: this process will leave the consumer group when it stops")
		}
	}()
	return func() {
		close(over)
		<-logged
	}
}
