// Package resume has what the filter, the split stage and the commands ask of Kafka to resume a
// partition exactly: marked group offsets, leader epochs, and the end of abandoned transactions.
package resume

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// Offsets reads a group's offsets with RequireStable (KIP-447). names has each partition's topic.
// It omits partitions with an open transaction, whose offsets are about to change.
func Offsets(ctx context.Context, cl *kgo.Client, group string, names map[ledger.Partition]string) (map[ledger.Partition]kadm.Offset, error) {
	g, index := kmsg.NewOffsetFetchRequestGroup(), map[string]int{}
	for id, name := range names {
		if _, listed := index[name]; !listed {
			index[name], g.Topics = len(g.Topics), append(g.Topics, kmsg.OffsetFetchRequestGroupTopic{Topic: name, TopicID: id.Topic})
		}
		t := &g.Topics[index[name]]
		t.Partitions = append(t.Partitions, id.Partition)
	}
	req := kmsg.NewPtrOffsetFetchRequest()
	g.Group = group
	req.RequireStable, req.Groups = true, append(req.Groups, g)
	resp, err := req.RequestWith(ctx, cl)
	if err == nil && len(resp.Groups) != 1 {
		err = fmt.Errorf("the response has %d groups, expected 1", len(resp.Groups))
	}
	if err == nil {
		err = kerr.ErrorForCode(resp.Groups[0].ErrorCode)
	}
	if err != nil {
		return nil, fmt.Errorf("reading the group's offsets: %w", err)
	}
	all := make(map[ledger.Partition]kadm.Offset, len(names))
	for _, t := range resp.Groups[0].Topics {
		if i, named := index[t.Topic]; named {
			t.TopicID = g.Topics[i].TopicID
		}
		for _, p := range t.Partitions {
			id := ledger.Partition{Topic: t.TopicID, Partition: p.Partition}
			if err := kerr.ErrorForCode(p.ErrorCode); err == nil {
				all[id] = kadm.Offset{At: p.Offset, LeaderEpoch: p.LeaderEpoch, Metadata: *cmp.Or(p.Metadata, new(""))}
			} else if !errors.Is(err, kerr.UnstableOffsetCommit) {
				return nil, fmt.Errorf("reading the group's offset of %s/%d: %w", names[id], p.Partition, err)
			}
		}
	}
	return all, nil
}

// OfStage returns an offset's position if the split stage of that group has committed it.
// Release 0.5.0 wrote its member ID in place of a marker.
func OfStage(ledgerID uuid.UUID, topic ledger.TopicID, group string, o kadm.Offset) (at ledger.Position, ours bool) {
	_, exact := topics.Exact(ledgerID, topic, o.At, o.LeaderEpoch, o.Metadata)
	if exact || o.LeaderEpoch >= 0 && strings.HasPrefix(strings.TrimPrefix(o.Metadata, ClientIDPrefix), group+"-") {
		return ledger.Position{Epoch: o.LeaderEpoch, Offset: o.At}, true
	}
	return at, false
}

// Mark is what is committed for one partition.
type Mark struct {
	Topic            string
	Partition, Epoch int32
	Marker           topics.Marker
}

// Stamp replaces the request's offsets with exactly those of the batch. The client
// would omit the marker, include partitions that were only seeked, and drop an
// offset that it believes is committed, as after an external reset. A transaction
// without offsets is not checked against the group generation, so a replaced
// session could then still commit outputs.
func Stamp(req *kmsg.TxnOffsetCommitRequest, marks []Mark) {
	req.Topics = nil
	for _, m := range marks {
		i := slices.IndexFunc(req.Topics, func(t kmsg.TxnOffsetCommitRequestTopic) bool { return t.Topic == m.Topic })
		if i < 0 {
			i, req.Topics = len(req.Topics), append(req.Topics, kmsg.TxnOffsetCommitRequestTopic{Topic: m.Topic, TopicID: m.Marker.Topic})
		}
		req.Topics[i].Partitions = append(req.Topics[i].Partitions, kmsg.TxnOffsetCommitRequestTopicPartition{
			Partition: m.Partition, Offset: m.Marker.Offset, LeaderEpoch: m.Epoch, Metadata: new(m.Marker.String()),
		})
	}
}
