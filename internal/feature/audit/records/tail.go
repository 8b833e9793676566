package records

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/internal/core/acl"
	"dedupledger/internal/core/fetchbudget"
)

// Memory limits of Tail.
const (
	MaxLast    = 1000     // records
	MaxPayload = 64 << 10 // bytes kept per value
	fetchBytes = 8 << 20
)

// refreshInterval is how often a following Tail checks for new partitions and revoked ACLs.
const refreshInterval = 2 * time.Second

// TailOptions select what Tail shows.
type TailOptions struct {
	Topics  []string
	Last    int           // number of records, at most MaxLast
	Follow  bool          // keep reading until the context ends
	Payload bool          // keep values, at most MaxPayload of each
	Who     acl.Principal // named in missing-ACL errors
	// Client holds the broker and security options.
	Client []kgo.Opt
}

// TailRecord is a record with a truncated value.
type TailRecord struct {
	*kgo.Record
	Size int // original value size; -1 for null
}

// UnknownTopicError names a topic that is missing or hidden by ACLs.
type UnknownTopicError struct {
	Topic string
	Grant string // command that grants access
}

func (e *UnknownTopicError) Error() string {
	return fmt.Sprintf("topic %q does not exist, or ACLs hide it; if it exists, grant: %s", e.Topic, e.Grant)
}

type topicPartition struct {
	topic     string
	partition int32
}

// span is a partition's committed records: [start, end).
type span struct{ start, end int64 }

// Tail shows the last records, oldest first, then optionally follows. Cancellation
// while following is not an error.
func Tail(ctx context.Context, o TailOptions, show func(TailRecord) error) error {
	client, err := kgo.NewClient(o.Client...)
	if err != nil {
		return fmt.Errorf("creating the Kafka client: %w", err)
	}
	defer client.Close()
	adm := kadm.NewClient(client)
	spans, err := o.committedSpans(ctx, adm)
	if err != nil {
		return err
	}
	last, err := newest(ctx, &o, spans)
	if err != nil {
		return err
	}
	for _, r := range last {
		if err := show(r); err != nil {
			return err
		}
	}
	if !o.Follow {
		return nil
	}
	return follow(ctx, &o, adm, spans, show)
}

func readACL(topic string) acl.Entry { return acl.Tail([]acl.Name{acl.Named(topic)})[0] }

// partitions lists the partitions and checks ACLs first, because the client retries a denied
// fetch forever.
func (o *TailOptions) partitions(ctx context.Context, adm *kadm.Client) (all []topicPartition, err error) {
	var denied acl.List
	for _, name := range o.Topics {
		// One topic at a time: kadm fails the whole request if one is denied.
		meta, err := adm.ListTopics(kadm.WithAuthorizedOps(ctx), name)
		if err != nil && !errors.Is(err, kerr.TopicAuthorizationFailed) {
			return nil, fmt.Errorf("describing topic %q: %w", name, err)
		}
		switch t := meta[name]; {
		case t.Err == nil && len(t.Partitions) > 0:
			// Brokers before KIP-430 report no operations; assume access.
			if len(t.AuthorizedOperations) > 0 && !slices.Contains(t.AuthorizedOperations, kmsg.ACLOperationRead) {
				denied = append(denied, readACL(name))
			}
			for p := range t.Partitions {
				all = append(all, topicPartition{name, p})
			}
		case t.Err == nil, errors.Is(t.Err, kerr.UnknownTopicOrPartition), errors.Is(t.Err, kerr.TopicAuthorizationFailed), errors.Is(t.Err, kerr.InvalidTopicException):
			return nil, &UnknownTopicError{name, o.Who.Commands(acl.List{readACL(name)})[0]}
		default:
			return nil, fmt.Errorf("describing topic %q: %w", name, t.Err)
		}
	}
	if len(denied) > 0 {
		return nil, &acl.MissingError{Principal: o.Who, Rights: denied}
	}
	return all, nil
}

// committedSpans returns each partition's committed range.
func (o *TailOptions) committedSpans(ctx context.Context, adm *kadm.Client) (map[topicPartition]span, error) {
	if _, err := o.partitions(ctx, adm); err != nil {
		return nil, err
	}
	topics := o.Topics
	starts, err := adm.ListStartOffsets(ctx, topics...)
	if err != nil {
		return nil, fmt.Errorf("listing start offsets of %s: %w", strings.Join(topics, ", "), err)
	}
	ends, err := adm.ListCommittedOffsets(ctx, topics...)
	if err = errors.Join(err, starts.Error(), ends.Error()); err != nil {
		return nil, fmt.Errorf("listing end offsets of %s: %w", strings.Join(topics, ", "), err)
	}
	spans := map[topicPartition]span{}
	ends.Each(func(e kadm.ListedOffset) {
		if s, ok := starts.Lookup(e.Topic, e.Partition); ok {
			spans[topicPartition{e.Topic, e.Partition}] = span{s.Offset, e.Offset}
		}
	})
	return spans, nil
}

// consumerOptions go on at the log start if retention overtakes the consumer.
func (o *TailOptions) consumerOptions() []kgo.Opt {
	return slices.Concat(fetchbudget.New(fetchbudget.Default).Options(), o.Client, []kgo.Opt{
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.FetchMaxBytes(fetchBytes), kgo.FetchMaxPartitionBytes(fetchBytes / 8),
	})
}

// truncate copies only the part of a record that is shown.
func (o *TailOptions) truncate(r *kgo.Record) TailRecord {
	size := len(r.Value)
	if r.Value == nil {
		size = -1
	}
	kept := *r
	kept.Key, kept.Value = append([]byte(nil), r.Key...), nil
	if o.Payload && size > 0 {
		kept.Value = r.Value[:min(size, MaxPayload)]
	}
	return TailRecord{detach(&kept), size} // lets the fetched batch be freed
}
