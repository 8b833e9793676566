package doctor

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
)

const areaKafka = "kafka"

// trialTimeout aborts the test transaction if doctor is killed.
const trialTimeout = 10 * time.Second

// Cluster describes the Kafka brokers.
type Cluster struct {
	Brokers  int
	Versions []string // inferred from API versions; distinct, sorted
	Silent   []string // listed brokers that did not respond
	Lacks    []string // required features that a broker does not offer; distinct, sorted
	Trial    Trial
}

// Trial is the result of the test transaction.
type Trial struct {
	Topic string // "": the operator topic is missing, or may not be written
	Err   error
	Clock Reading // the coordinator's clock; zero if unknown
}

// AskCluster lists the brokers and their versions.
func AskCluster(ctx context.Context, adm *kadm.Client) (Cluster, error) {
	brokers, err := adm.ListBrokers(ctx)
	if err != nil {
		return Cluster{}, fmt.Errorf("listing the brokers: %w", err)
	}
	c := Cluster{Brokers: len(brokers)}
	versions, err := adm.ApiVersions(ctx)
	if err != nil {
		return Cluster{}, fmt.Errorf("asking the brokers for their versions: %w", err)
	}
	versions.Each(func(v kadm.BrokerApiVersions) {
		if v.Err != nil {
			c.Silent = append(c.Silent, fmt.Sprintf("broker %d: %s", v.NodeID, v.Err))
			return
		}
		c.Versions = append(c.Versions, strings.TrimPrefix(v.VersionGuess(), "v"))
		if version, _ := v.KeyMaxVersion(kmsg.Metadata.Int16()); version < metadataWithIDs {
			c.Lacks = append(c.Lacks, "topic IDs")
		}
		if _, ok := v.KeyMaxVersion(kmsg.DescribeProducers.Int16()); !ok {
			c.Lacks = append(c.Lacks, "DescribeProducers")
		}
	})
	slices.Sort(c.Versions)
	slices.Sort(c.Silent)
	slices.Sort(c.Lacks)
	c.Versions, c.Lacks = slices.Compact(c.Versions), slices.Compact(c.Lacks)
	return c, nil
}

// Try begins a transaction, produces one record to the operator topic and aborts it, under a
// transactional id of the group's own. The record has a key, because that topic is compacted.
func Try(ctx context.Context, opts []kgo.Opt, group, topic string) Trial {
	t := Trial{Topic: topic}
	id := group + "-doctor"
	cl, err := kgo.NewClient(append(slices.Clone(opts), kgo.TransactionalID(id), kgo.TransactionTimeout(trialTimeout),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0))...)
	if err != nil {
		t.Err = fmt.Errorf("opening a producer: %w", err)
		return t
	}
	defer cl.Close()
	if err := cl.BeginTransaction(); err != nil {
		t.Err = fmt.Errorf("beginning: %w", err)
		return t
	}
	before := time.Now()
	err = cl.ProduceSync(ctx, &kgo.Record{Topic: topic, Key: []byte(id), Value: []byte(`{"doctor":"aborted"}`)}).FirstErr()
	if err != nil {
		t.Err = fmt.Errorf("producing: %w", err)
	} else {
		t.Clock = coordinatorClock(ctx, kadm.NewClient(cl), id, before)
	}
	end, cancel := context.WithTimeout(context.WithoutCancel(ctx), trialTimeout)
	defer cancel()
	if err := cl.EndTransaction(end, kgo.TryAbort); err != nil && t.Err == nil {
		t.Err = fmt.Errorf("aborting: %w", err)
	}
	return t
}

// coordinatorClock uses the transaction's start time, the only clock reading Kafka
// exposes. It returns zero on failure.
func coordinatorClock(ctx context.Context, adm *kadm.Client, id string, before time.Time) Reading {
	described, err := adm.DescribeTransactions(ctx, id)
	after := time.Now()
	if err != nil {
		return Reading{}
	}
	t, err := described.On(id, nil)
	if err != nil || t.StartTimestamp <= 0 {
		return Reading{}
	}
	return Reading{Who: "Kafka", Before: before.Truncate(time.Millisecond), Theirs: time.UnixMilli(t.StartTimestamp), After: after}
}

// metadataWithIDs is the first version of the Metadata response with topic IDs.
const metadataWithIDs = 10

// tooOld reports whether v is a Kafka release before 3.6. An inexact guess, as for other
// implementations, is not.
func tooOld(v string) bool {
	var major, minor int
	_, err := fmt.Sscanf(v, "%d.%d", &major, &minor)
	return err == nil && (major < 3 || major == 3 && minor < 6)
}

// denied returns the authorization error in err, or nil.
func denied(err error) error {
	for _, code := range []error{kerr.TransactionalIDAuthorizationFailed, kerr.TopicAuthorizationFailed} {
		if errors.Is(err, code) {
			return code
		}
	}
	return nil
}

// Judge reports broker and transaction problems. explain adds the fix to a client
// error.
func (c *Cluster) Judge(explain func(error) error) (fs Findings) {
	for _, s := range c.Silent {
		fs.add(Fail, areaKafka, "start it, or take it out of the cluster", "%s does not answer", s)
	}
	if len(c.Versions) > 1 {
		fs.add(Warn, areaKafka, "finish the upgrade of the cluster", "brokers of different versions: %s", strings.Join(c.Versions, ", "))
	}
	for _, v := range c.Versions {
		if tooOld(v) {
			fs.add(Fail, areaKafka, "upgrade the brokers", "version %s: Kafka 3.6 or later is needed", v)
		}
	}
	for _, feature := range c.Lacks {
		fs.add(Fail, areaKafka, "use Kafka 3.6 or later", "a broker does not support %s, which the filter needs", feature)
	}
	transactions := "no transaction was tried: the operator topic is missing, or this login may not write to it"
	switch {
	case c.Trial.Topic == "":
	case errors.Is(c.Trial.Err, kerr.ProducerFenced), errors.Is(c.Trial.Err, kerr.InvalidProducerEpoch):
		fs.add(Warn, areaKafka, "run dedup doctor again", "another doctor tried a transaction at the same moment")
	case denied(c.Trial.Err) != nil:
		fs.add(Fail, areaKafka, "dedup doctor --acls", "transactions do not work (tried: begin, produce, abort on %s): %s", c.Trial.Topic, denied(c.Trial.Err))
	case c.Trial.Err != nil:
		fs.add(Fail, areaKafka, "check the broker logs for this error", "transactions do not work (tried: begin, produce, abort on %s): %s", c.Trial.Topic, explain(c.Trial.Err))
	default:
		transactions = "transactions work (tried: begin, produce, abort on " + c.Trial.Topic + ")"
	}
	return fs.orOK(areaKafka, "%s, %s; %s", counted(c.Brokers, "broker"), strings.Join(c.Versions, ", "), transactions)
}
