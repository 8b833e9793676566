package records

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// maxAttempts allows for a leader change between the metadata and fetch requests.
const maxAttempts = 3

// partitionInfo is a resolved topic and its partition's leader.
type partitionInfo struct {
	topic  string
	id     ledger.TopicID
	kind   topics.Kind
	leader int32
}

func (f *partitionInfo) copyOf(rec *kgo.Record) *Record {
	return &Record{Record: detach(rec), TopicID: f.id, Kind: f.kind}
}

// kinds classifies topics. No topic of KindNone is read.
type kinds func(topic string) topics.Kind

// readFromLeader fetches one batch directly from the leader, without a consumer's sessions and
// buffers.
func (r *Reader) readFromLeader(ctx context.Context, client *kgo.Client, p topics.RecordAddress, kindOf kinds) (*Record, error) {
	var last error
	for range maxAttempts {
		// Without a turn, so that a Kafka outage forms no queue.
		f, err := timed(ctx, r.cfg.Timeout, func(ctx context.Context) (partitionInfo, error) { return r.find(ctx, client, p, kindOf) })
		if err != nil {
			return nil, err
		}
		rec, err := r.inTurn(ctx, func() (*Record, error) {
			return timed(ctx, r.cfg.Timeout, func(ctx context.Context) (*Record, error) { return r.fetch(ctx, client, p, &f) })
		})
		if !kerr.IsRetriable(err) || ctx.Err() != nil {
			return rec, err
		}
		last = err
	}
	return nil, last
}

// find resolves a topic name or ID. It refuses topics that are not the filter's, so API
// clients cannot browse the cluster.
func (r *Reader) find(ctx context.Context, client *kgo.Client, p topics.RecordAddress, kindOf kinds) (f partitionInfo, err error) {
	kind := kindOf(p.Topic)
	id, err := uuid.Parse(p.Topic)
	isID := err == nil && id.String() == p.Topic
	if kind == topics.KindNone && !isID {
		return f, &AbsentError{Place: p, Why: NotOurs}
	}
	topic := kmsg.NewMetadataRequestTopic()
	topic.Topic = &p.Topic
	if kind == topics.KindNone {
		topic.Topic, topic.TopicID = nil, id
	}
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = append(req.Topics, topic)
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return f, fmt.Errorf("finding the partition leader: %w", err)
	}
	if len(resp.Topics) != 1 {
		return f, fmt.Errorf("metadata response has %d topics, expected 1", len(resp.Topics))
	}
	return r.parseMetadata(p, &resp.Topics[0], kindOf)
}

func (r *Reader) parseMetadata(p topics.RecordAddress, t *kmsg.MetadataResponseTopic, kindOf kinds) (f partitionInfo, err error) {
	switch err := kerr.ErrorForCode(t.ErrorCode); {
	case errors.Is(err, kerr.UnknownTopicOrPartition), errors.Is(err, kerr.UnknownTopicID), errors.Is(err, kerr.InvalidTopicException):
		return f, &AbsentError{Place: p, Why: NoTopic}
	case errors.Is(err, kerr.TopicAuthorizationFailed):
		return f, r.denied(p.Topic)
	case err != nil:
		return f, fmt.Errorf("finding the partition leader: %w", err)
	}
	f = partitionInfo{topic: p.Topic, id: ledger.TopicID(t.TopicID)}
	if t.Topic != nil {
		f.topic = *t.Topic
	}
	f.kind = kindOf(f.topic)
	if f.kind == topics.KindNone {
		return f, &AbsentError{Place: p, Why: NotOurs}
	}
	at := slices.IndexFunc(t.Partitions, func(x kmsg.MetadataResponseTopicPartition) bool { return x.Partition == p.Partition })
	if at < 0 {
		return f, &AbsentError{Place: p, Why: NoPartition}
	}
	if f.leader = t.Partitions[at].Leader; f.leader < 0 {
		return f, fmt.Errorf("finding the partition leader: %w", kerr.LeaderNotAvailable)
	}
	return f, nil
}

func (r *Reader) fetch(ctx context.Context, client *kgo.Client, p topics.RecordAddress, f *partitionInfo) (*Record, error) {
	got, err := r.fetchBatch(ctx, client, p, f)
	if err != nil {
		return nil, err
	}
	recs, err := r.pick(client, p, f, got)
	if err != nil {
		return nil, err
	}
	keptIn(ctx).keep(keptBatch{p.Topic, *f, recs})
	return f.copyOf(recs[0]), nil
}

// readAhead is what an operation that keeps batches fetches at once, because a batch often has one record.
const readAhead = 64 << 10

// fetchBatch requests one byte, so Kafka returns only the batch that contains the offset, unless it reads ahead.
func (r *Reader) fetchBatch(ctx context.Context, client *kgo.Client, p topics.RecordAddress, f *partitionInfo) (*kmsg.FetchResponseTopicPartition, error) {
	if keptIn(ctx) != nil {
		return r.fetchUpTo(ctx, client, p, f, readAhead)
	}
	return r.fetchUpTo(ctx, client, p, f, 1)
}

func (r *Reader) fetchUpTo(ctx context.Context, client *kgo.Client, p topics.RecordAddress, f *partitionInfo, bytes int32) (*kmsg.FetchResponseTopicPartition, error) {
	part := kmsg.NewFetchRequestTopicPartition()
	part.Partition, part.FetchOffset, part.PartitionMaxBytes = p.Partition, p.Offset, bytes
	topic := kmsg.NewFetchRequestTopic()
	topic.Topic, topic.TopicID = f.topic, f.id
	topic.Partitions = append(topic.Partitions, part)
	req := kmsg.NewPtrFetchRequest()
	req.MaxWaitMillis, req.MinBytes, req.MaxBytes, req.IsolationLevel = 0, 0, r.maxBytes(), committed
	req.Topics = append(req.Topics, topic)
	resp, err := req.RequestWith(ctx, client.Broker(int(f.leader)))
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	if err != nil {
		return nil, fmt.Errorf("fetching the record: %w", err)
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return nil, errors.New("fetch response has unexpected partitions")
	}
	got := &resp.Topics[0].Partitions[0]
	switch err := kerr.ErrorForCode(got.ErrorCode); {
	case errors.Is(err, kerr.OffsetOutOfRange):
		return nil, r.outOfRange(ctx, client, p, f)
	case errors.Is(err, kerr.TopicAuthorizationFailed):
		return nil, r.denied(f.topic)
	case err != nil:
		return nil, fmt.Errorf("fetching the record: %w", err)
	}
	return got, nil
}

const committed = 1 // read_committed in the Kafka protocol

// pick returns the batch from the record on, or the reason that the record is absent.
func (r *Reader) pick(client *kgo.Client, p topics.RecordAddress, f *partitionInfo, got *kmsg.FetchResponseTopicPartition) ([]*kgo.Record, error) {
	all := func(level kgo.IsolationLevel, control bool) ([]*kgo.Record, error) {
		unpack, _ := client.OptValue(kgo.WithDecompressor).(kgo.Decompressor) // enforces the client's size limit
		read, _ := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{
			KeepControlRecords: control, Offset: p.Offset, IsolationLevel: level, Topic: f.topic, Partition: p.Partition,
		}, got, &limitedUnpacker{unpack, maxKeptBytes / 4}, nil)
		for i, rec := range read.Records {
			if rec.Offset == p.Offset {
				return read.Records[i:], nil
			}
		}
		if errors.Is(read.Err, errUnpacked) { // the record's batch is the first
			return nil, nil
		}
		return nil, read.Err
	}
	recs, err := all(kgo.ReadCommitted(), false)
	if recs != nil || err != nil {
		return recs, err
	}
	absent := &AbsentError{Place: p, Why: Hole, Start: got.LogStartOffset, End: got.LastStableOffset}
	switch {
	case p.Offset >= got.HighWatermark:
		absent.Why = NotYet
	case p.Offset >= got.LastStableOffset:
		absent.Why = Open
	default:
		if recs, err = all(kgo.ReadUncommitted(), true); err != nil {
			return nil, err
		}
		if recs != nil && recs[0].Attrs.IsControl() {
			absent.Why = Marker
		} else if recs != nil {
			absent.Why = Aborted
		}
	}
	return nil, absent
}

// outOfRange reports whether the offset is before or after the log.
func (r *Reader) outOfRange(ctx context.Context, client *kgo.Client, p topics.RecordAddress, f *partitionInfo) error {
	const earliest, latest = -2, -1
	start, err := offsetOf(ctx, client, p.Partition, f, earliest)
	if err != nil {
		return err
	}
	end, err := offsetOf(ctx, client, p.Partition, f, latest)
	if err != nil {
		return err
	}
	absent := &AbsentError{Place: p, Why: NotYet, Start: start, End: end}
	if p.Offset < start {
		absent.Why = Gone
	}
	return absent
}

func offsetOf(ctx context.Context, client *kgo.Client, partition int32, f *partitionInfo, at int64) (int64, error) {
	part := kmsg.NewListOffsetsRequestTopicPartition()
	part.Partition, part.Timestamp = partition, at
	topic := kmsg.NewListOffsetsRequestTopic()
	topic.Topic = f.topic
	topic.Partitions = append(topic.Partitions, part)
	req := kmsg.NewPtrListOffsetsRequest()
	req.ReplicaID, req.IsolationLevel = -1, committed
	req.Topics = append(req.Topics, topic)
	resp, err := req.RequestWith(ctx, client.Broker(int(f.leader)))
	if err != nil {
		return 0, fmt.Errorf("listing offsets: %w", err)
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return 0, errors.New("ListOffsets response has unexpected partitions")
	}
	got := &resp.Topics[0].Partitions[0]
	if err := kerr.ErrorForCode(got.ErrorCode); err != nil {
		return 0, fmt.Errorf("listing offsets: %w", err)
	}
	return got.Offset, nil
}
