package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/rig"
)

// The partitions of hub and side. Partition 0 of hub never has a record.
const (
	quietPartition         = 1 // of hub: only the event invoice sends to it
	transactionalPartition = 2 // of hub: its producer aborts some transactions
	busyPartition          = 3
	steadyPartitions       = 4
)

const (
	purgedTenant   = "brief"
	purgedScope    = purgedTenant + ":" + keyed
	shopScope      = shop + ":" + keyed
	rejectedTenant = "faulty"
)

// sendEvery is well below the half second after which a filter's poll is empty.
const sendEvery = 250 * time.Millisecond

// roundRecords is the most that a round sends. Each busy partition gets at least one.
const roundRecords = 10

// partners produce the raw records, and tell the consumer what each must become.
type partners struct {
	kafka     *cluster
	consumer  *consumer
	stop      func()
	rejecting atomic.Bool

	mu                   sync.Mutex // held for a whole round
	plain, transactional *kgo.Client
	topics               []string
	round, messages      int
}

func startPartners(ctx context.Context, kafka *cluster, c *consumer) (p *partners, err error) {
	p = &partners{kafka: kafka, consumer: c, topics: []string{hub, side}}
	options := []kgo.Opt{
		kgo.SeedBrokers(kafka.brokers...), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MetadataMinAge(pollEvery),
	}
	if p.plain, err = kgo.NewClient(options...); err != nil {
		return nil, err
	}
	if p.transactional, err = kgo.NewClient(append(options, kgo.TransactionalID("partner-"+kafka.group), kgo.TransactionTimeout(stepLimit))...); err != nil {
		p.plain.Close()
		return nil, err
	}
	p.stop = background(ctx, func(ctx context.Context) {
		err := rig.Poll(ctx, sendEvery, func() (bool, error) { return false, p.sendRound(ctx) })
		if ctx.Err() == nil {
			c.fail(fmt.Errorf("producing: %w", err))
		}
	})
	return p, nil
}

// background runs work beyond the end of ctx, until stop is called.
func background(ctx context.Context, work func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var wg sync.WaitGroup
	wg.Go(func() { work(ctx) })
	return func() { cancel(); wg.Wait() }
}

func (p *partners) close() {
	p.stop()
	p.plain.Close()
	p.transactional.Close()
}

// use sets the topics that get traffic. No record for another is under way when it returns.
func (p *partners) use(topics []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.topics = slices.Clone(topics)
}

func (p *partners) sendRound(ctx context.Context) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.topics == nil {
		return nil
	}
	p.round++
	records := []*kgo.Record{
		p.record(hub, busyPartition, p.fresh(purgedTenant), statusNew),
		p.order(hub, busyPartition, tenants[0]), p.order(hub, transactionalPartition, tenants[0]),
	}
	if slices.Contains(p.topics, side) {
		for n := range int32(steadyPartitions) {
			if n >= transactionalPartition {
				records = append(records, p.order(side, n, tenants[0]))
			} else { // no duplicates beside the hub's idle partitions, so that only reject writes there
				records = append(records, p.record(side, n, p.fresh(purgedTenant), statusNew))
			}
		}
		if p.rejecting.Load() {
			records = append(records, p.record(side, int32(p.round%steadyPartitions), p.fresh(rejectedTenant), statusInvalid))
		}
	}
	if slices.Contains(p.topics, shop) {
		records = append(records, p.order(shop, 0, shop))
	}
	switch err := p.plain.ProduceSync(ctx, records...).FirstErr(); {
	case err != nil || p.round%6 != 0:
		return err
	case p.round%18 == 0:
		return p.transact(ctx, p.record(hub, transactionalPartition, p.fresh(tenants[0]), statusAborted), kgo.TryAbort)
	}
	return p.transact(ctx, p.order(hub, transactionalPartition, tenants[0]), kgo.TryCommit)
}

func (p *partners) transact(ctx context.Context, r *kgo.Record, end kgo.TransactionEndTry) error {
	if err := p.transactional.BeginTransaction(); err != nil {
		return err
	}
	return errors.Join(p.transactional.ProduceSync(ctx, r).FirstErr(), p.transactional.EndTransaction(ctx, end))
}

func (p *partners) fresh(tenant string) message {
	p.messages++
	return message{tenant, keyed, p.messages}
}

// order returns a new order, or in every seventh round a resend of one that has reached clean.
func (p *partners) order(role string, partition int32, tenant string) *kgo.Record {
	if p.round%7 == 0 {
		if old := p.consumer.delivered(tenant); len(old) > 0 {
			return p.record(role, partition, old[(p.messages+int(partition))%len(old)], statusSeen)
		}
	}
	return p.record(role, partition, p.fresh(tenant), statusNew)
}

func (p *partners) record(role string, partition int32, m message, status string) *kgo.Record {
	output := map[string]string{statusNew: cleanOf(role), statusSeen: duplicates, statusInvalid: deadLetter}[status]
	r := m.record(0, p.consumer.expect(m, status, p.kafka.names(output)[0]))
	r.Topic, r.Partition = p.kafka.names(role)[0], partition
	if status == statusInvalid {
		r.Headers, r.Value = r.Headers[:1], []byte("no key")
	}
	return r
}

// sendQuiet sends a message that must be NEW through the quiet partition.
func (p *partners) sendQuiet(ctx context.Context, m message, transactional bool) (*kgo.Record, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	r := p.record(hub, quietPartition, m, statusNew)
	if transactional {
		return r, p.transact(ctx, r, kgo.TryCommit)
	}
	return r, p.plain.ProduceSync(ctx, r).FirstErr()
}

// finish ends the traffic with a resend of each delivered message whose window lasts.
func (p *partners) finish(ctx context.Context) error {
	p.use(nil)
	var records []*kgo.Record
	for _, m := range slices.Concat(p.consumer.delivered(tenants[0]), p.consumer.delivered(shop)) {
		records = append(records, p.record(hub, busyPartition, m, statusSeen))
	}
	return p.plain.ProduceSync(ctx, records...).FirstErr()
}
