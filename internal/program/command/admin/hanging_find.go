package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/internal/core/fetchbudget"
	"dedupledger/internal/core/kafkarange"
	"dedupledger/topics"
)

const (
	offsetsTopic = "__consumer_offsets"
	stateTopic   = "__transaction_state"
)

// OpenPartition is a partition that a transaction is open on.
type OpenPartition struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	From      int64  `json:"from"` // offset of its first record there

	coordinator int32 // epoch of the coordinator that the leader knows
}

// Transaction is a hanging transaction.
type Transaction struct {
	ID       string // transactional id
	Producer int64
	Epoch    int16
	Decision Decision
	Places   []OpenPartition // by topic and partition
}

// HangingOptions configures FindHanging and EndHanging.
type HangingOptions struct {
	Group string // consumer group and transactional ID prefix
	// Client are the options of the Kafka clients: brokers, security.
	Client []kgo.Opt
}

// finder holds the clients of one search.
type finder struct {
	o   *HangingOptions
	adm *kadm.Client
}

// FindHanging returns the group's transactions that are open on a partition although their
// coordinator has completed them.
func FindHanging(ctx context.Context, o HangingOptions) ([]Transaction, error) {
	cl, err := kgo.NewClient(o.Client...)
	if err != nil {
		return nil, fmt.Errorf("creating the Kafka client: %w", err)
	}
	defer cl.Close()
	f := &finder{o: &o, adm: kadm.NewClient(cl)}
	ids, err := f.ids(ctx)
	if err != nil {
		return nil, err
	}
	partitions, err := f.partitions(ctx)
	if err != nil {
		return nil, err
	}
	open, err := f.open(ctx, partitions, ids)
	if err != nil || len(open) == 0 {
		return nil, err
	}
	described, err := f.adm.DescribeTransactions(ctx, slices.Sorted(maps.Values(ids))...)
	if err != nil {
		return nil, fmt.Errorf("describing the transactions of group %s: %w", o.Group, err)
	}
	// Check again: a transaction that was merely finishing has its markers by the time the
	// coordinator reports it complete.
	again, err := f.open(ctx, partitions, ids)
	if err != nil {
		return nil, err
	}
	return f.decide(ctx, hangs(open, again, ids, described))
}

// ids are the transactional ids of the group by producer id.
func (f *finder) ids(ctx context.Context) (map[int64]string, error) {
	all, err := f.adm.ListTransactions(ctx, nil, nil)
	if err != nil {
		return nil, fmt.Errorf("listing transactions: %w", err)
	}
	ids := map[int64]string{}
	for _, t := range all {
		if belongsToGroup(f.o.Group, t.TxnID) || belongsToGroup(f.o.Group+"-split", t.TxnID) {
			ids[t.ProducerID] = t.TxnID
		}
	}
	return ids, nil
}

// belongsToGroup reports whether id has the form <group>-<slot>-<session>.
func belongsToGroup(group, id string) bool {
	slot, i, ok := strings.Cut(strings.TrimPrefix(id, group+"-"), "-")
	return ok && strings.HasPrefix(id, group+"-") && number(slot) && number(i)
}

func number(s string) bool { return s != "" && strings.Trim(s, "0123456789") == "" }

// partitions returns all non-internal partitions and the one with the group's offsets.
func (f *finder) partitions(ctx context.Context) (kadm.TopicsSet, error) {
	all, err := f.adm.ListTopicsWithInternal(ctx)
	if err != nil {
		return nil, fmt.Errorf("listing topics: %w", err)
	}
	set := kadm.TopicsSet{}
	for _, t := range all {
		switch {
		case t.Topic == offsetsTopic && len(t.Partitions) > 0:
			set.Add(t.Topic, topics.CoordinatorPartition(f.o.Group, len(t.Partitions)), topics.CoordinatorPartition(f.o.Group+"-split", len(t.Partitions)))
		case !t.IsInternal && !strings.HasPrefix(t.Topic, "__"):
			set.Add(t.Topic, slices.Collect(maps.Keys(t.Partitions))...)
		}
	}
	return set, nil
}

// openTransaction identifies a producer's open transaction on one partition.
type openTransaction struct {
	topic     string
	partition int32
	producer  int64
	epoch     int16
	from      int64
}

// open maps the producers' open transactions to their coordinator epochs.
func (f *finder) open(ctx context.Context, partitions kadm.TopicsSet, ids map[int64]string) (map[openTransaction]int32, error) {
	described, err := f.adm.DescribeProducers(ctx, partitions)
	if err != nil {
		return nil, fmt.Errorf("describing the producers of %d topics: %w", len(partitions), err)
	}
	open := map[openTransaction]int32{}
	var errs []error
	for _, t := range described {
		for _, p := range t.Partitions {
			if p.Err != nil {
				errs = append(errs, fmt.Errorf("describing the producers of %s/%d: %w", p.Topic, p.Partition, p.Err))
			}
			for _, a := range p.ActiveProducers {
				if a.CurrentTxnStartOffset >= 0 && ids[a.ProducerID] != "" {
					open[openTransaction{p.Topic, p.Partition, a.ProducerID, a.ProducerEpoch, a.CurrentTxnStartOffset}] = a.CoordinatorEpoch
				}
			}
		}
	}
	return open, errors.Join(errs...)
}

// hangs returns the transactions open in both snapshots but unknown to their coordinator.
func hangs(open, again map[openTransaction]int32, ids map[int64]string, described kadm.DescribedTransactions) []Transaction {
	type key struct {
		producer int64
		epoch    int16
	}
	found := map[key]*Transaction{}
	for at := range open {
		coordinator, still := again[at]
		t := described[ids[at.producer]]
		if !still || t.Err != nil || t.ProducerID != at.producer || t.Topics.Lookup(at.topic, at.partition) {
			continue
		}
		k := key{at.producer, at.epoch}
		if found[k] == nil {
			found[k] = &Transaction{ID: t.TxnID, Producer: at.producer, Epoch: at.epoch}
		}
		found[k].Places = append(found[k].Places, OpenPartition{at.topic, at.partition, at.from, coordinator})
	}
	all := make([]Transaction, 0, len(found))
	for _, t := range found {
		slices.SortFunc(t.Places, func(a, b OpenPartition) int {
			return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
		})
		all = append(all, *t)
	}
	slices.SortFunc(all, func(a, b Transaction) int {
		return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.Epoch, b.Epoch))
	})
	return all
}

// decide adds what the coordinator decided.
func (f *finder) decide(ctx context.Context, all []Transaction) ([]Transaction, error) {
	for i := range all {
		states, err := f.states(ctx, all[i].ID)
		if err != nil {
			return all, fmt.Errorf("reading the outcome of transactional id %s: %w", all[i].ID, err)
		}
		all[i].Decision = decisionOf(states, all[i].Producer, all[i].Epoch)
	}
	return all, nil
}

// states reads the transactional ID's remaining entries in the transaction log.
func (f *finder) states(ctx context.Context, id string) (states []kmsg.TxnMetadataValue, err error) {
	ends, err := f.adm.ListEndOffsets(ctx, stateTopic)
	if err != nil {
		return nil, fmt.Errorf("listing the end offsets of %s: %w", stateTopic, err)
	}
	n := topics.CoordinatorPartition(id, len(ends[stateTopic]))
	end, ok := ends.Lookup(stateTopic, n)
	if !ok || end.Err != nil {
		return nil, fmt.Errorf("%s/%d has no end offset: %w", stateTopic, n, cmp.Or(end.Err, errors.New("no answer")))
	}
	// Compaction moves the log start.
	client := slices.Concat(fetchbudget.New(fetchbudget.Default).Options(), f.o.Client, []kgo.Opt{kgo.ConsumeResetOffset(kgo.NewOffset().AtStart())})
	whole := []kafkarange.Range{{Topic: stateTopic, Partition: n, To: end.Offset}}
	err = kafkarange.Each(ctx, whole, kafkarange.Options{Client: client}, func(r *kgo.Record) error {
		v, ok, err := stateOf(id, r.Key, r.Value)
		if ok {
			states = append(states, v)
		}
		return err
	})
	return states, err
}
