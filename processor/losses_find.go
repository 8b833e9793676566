package processor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// findStale lists the stale partitions. A restore may have lost a position too, and a reset the group's
// marker, so every raw partition that may have delivered a record counts until it has a position.
func (ld *lossDetector) findStale(ctx context.Context, inSync map[ledger.Partition]bool) (map[ledger.Partition]*stalePartition, error) {
	all, err := ld.listPositions(ctx)
	if err != nil {
		return nil, err
	}
	offsets, err := ld.kafka.adm.FetchOffsets(ctx, ld.cfg.Group)
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return nil, fmt.Errorf("reading the group's offsets: %w", err)
	}
	unpositioned, err := ld.withoutPosition(ctx, all)
	if err != nil {
		return nil, err
	}

	found := map[ledger.Partition]*stalePartition{}
	add := func(topic string, id ledger.Partition) {
		if !inSync[id] && id.Topic != (ledger.TopicID{}) {
			found[id] = &stalePartition{topicPartition: topicPartition{topic, id.Partition}, id: id, moved: time.Now()}
		}
	}
	for _, o := range offsets.Sorted() {
		if m, err := topics.ParseMarker(o.Metadata); err == nil && m.Ledger == ld.cfg.Ledger.ID {
			add(o.Topic, ledger.Partition{Topic: m.Topic, Partition: o.Partition})
		}
	}
	for id, topic := range unpositioned {
		add(topic, id)
	}
	for _, p := range ld.assigned.parts { // they keep the set from being empty until the receipts were repeated
		if p.phase != blocked {
			add(p.topic, p.id)
		}
	}
	for id, row := range all {
		add(row.Topic, id)
	}
	return found, ld.routeStale(ctx, found, all)
}

// withoutPosition returns the raw partitions that have had records and have a clean topic, but no position.
func (ld *lossDetector) withoutPosition(ctx context.Context, all positions) (map[ledger.Partition]string, error) {
	// This bypasses the client's cache, which may lack a new topic or have one that is denied.
	listed, err := ld.kafka.adm.ListTopics(kadm.WithAuthorizedOps(ctx))
	if err != nil {
		return nil, fmt.Errorf("listing topics: %w", err)
	}
	found := map[ledger.Partition]string{}
	listed.EachPartition(func(p kadm.PartitionDetail) {
		id := ledger.Partition{Topic: ledger.TopicID(listed[p.Topic].ID), Partition: p.Partition}
		if all[id] != nil || !ld.cfg.Router.IsRaw(p.Topic) {
			return
		}
		if route, err := ld.cfg.Router.Route(p.Topic); err == nil && listed.Has(route.Clean) {
			found[id] = p.Topic
		}
	})
	if len(found) == 0 {
		return found, nil
	}

	ends, _ := ld.kafka.adm.ListEndOffsets(ctx, slices.Compact(slices.Sorted(maps.Values(found)))...) // one without an answer counts
	maps.DeleteFunc(found, func(id ledger.Partition, topic string) bool {
		end, answered := ends.Lookup(topic, id.Partition)
		return answered && end.Err == nil && end.Offset == 0
	})
	return found, nil
}

// routeStale gives the partitions their routes. One of a deleted topic stays if it has a position, from
// which the monitor recovers it.
func (ld *lossDetector) routeStale(ctx context.Context, found map[ledger.Partition]*stalePartition, all positions) error {
	names := map[string]bool{}
	for _, sp := range found {
		names[sp.topic] = true
	}
	layout, err := topics.FetchLayout(ctx, ld.kafka.adm, slices.Collect(maps.Keys(names))...)
	if err != nil {
		return err
	}

	for id, sp := range found {
		current, _ := layout.ID(sp.topic)
		deleted := current != id.Topic
		if all[id] == nil && (deleted || !ld.cfg.Router.IsRaw(sp.topic)) {
			delete(found, id)
		}
		sp.scanned = deleted // its records cannot be read
		if route, err := ld.cfg.Router.Route(sp.topic); err == nil {
			sp.route = *route
		}
	}
	return nil
}
