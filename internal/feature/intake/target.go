package intake

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/base/wait"
	"dedupledger/internal/core/acl"
	"dedupledger/topics"
)

// target is where the records of an intake topic go, as last seen.
type target struct {
	route  *topics.Route
	layout *topics.Layout
	err    error          // why they cannot
	short  map[int32]bool // the raw partitions below their minimum ISR
	seen   time.Time
}

func (x *session) target(ctx context.Context, intake string) *target {
	t := x.targets[intake]
	if t != nil && time.Since(t.seen) < pauseTime {
		return t
	}
	t = &target{}
	if t.route, t.err = x.Planner.Router.Route(x.Planner.Router.RawOf(intake)); t.err == nil {
		t.layout, t.err = x.writable(ctx, t.route.Raw, intake)
	}
	if t.err == nil {
		t.short = x.belowMinimum(ctx, t.route)
	}
	t.seen, x.targets[intake] = time.Now(), t
	return t
}

var errNoTopic = errors.New("the topic does not exist; run dedup topics ensure")

// writable fetches the layout of a topic that the stage must write to, and of some others.
func (x *session) writable(ctx context.Context, topic string, others ...string) (*topics.Layout, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	l, err := topics.FetchLayout(ctx, x.adm, append(others, topic)...)
	if err != nil {
		return nil, err
	}
	if missing := l.Lacks(acl.Output(acl.Named(topic))[:2]); len(missing) > 0 { // Read and Write
		return nil, fmt.Errorf("the ACLs %s are missing; dedup doctor --acls prints the commands", missing)
	}
	if l.Count(topic) == 0 {
		return nil, fmt.Errorf("%s: %w", topic, errNoTopic)
	}
	return l, nil
}

// belowMinimum finds the raw partitions that take no writes. They take no transaction marker
// either, so a transaction that touches one cannot even be aborted.
func (x *session) belowMinimum(ctx context.Context, route *topics.Route) map[int32]bool {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	minimum := sync.OnceValue(func() int {
		for _, topic := range []string{route.Raw, route.Clean} { // the ACLs may allow only the second
			all, _ := x.adm.DescribeTopicConfigs(ctx, topic)
			described, _ := all.On(topic, nil)
			for _, c := range described.Configs {
				if n, err := strconv.Atoi(c.MaybeValue()); err == nil && c.Key == "min.insync.replicas" {
					return n
				}
			}
		}
		return 1
	})
	short := map[int32]bool{}
	listed, _ := x.adm.ListTopics(kadm.WithAuthorizedOps(ctx), route.Raw) // past the cache; the watchdog covers an error
	for n, p := range listed[route.Raw].Partitions {
		short[n] = p.Leader < 0 || len(p.ISR) < len(p.Replicas) && len(p.ISR) < minimum()
	}
	return short
}

// partition keeps the number wherever that keeps a flow in place, because the producer's
// partitioner is unknown.
func (t *target) partition(rec *kgo.Record) (int32, error) {
	if t.err != nil {
		return 0, t.err
	}
	from, to := t.layout.Count(rec.Topic), t.layout.Count(t.route.Raw)
	n := rec.Partition % to
	if from > to && from%to != 0 {
		n = topics.Partition(rec.Key, rec.Partition, from, to)
	}
	if t.short[n] {
		return 0, fmt.Errorf("%s/%d has too few in-sync replicas", t.route.Raw, n)
	}
	return n, nil
}

var errHanging = errors.New("an earlier transaction is still open in the raw topic; see dedup topics hanging")

// awaitMarkers waits until the previous transaction has ended in the files' raw partitions. If
// Kafka has lost its commit marker, an abort of this one would discard its parts too.
func (x *session) awaitMarkers(ctx context.Context, files []*File) error {
	producer, _, err := x.cl.ProducerID(ctx)
	if err != nil {
		return fmt.Errorf("fetching the producer ID: %w", err)
	}
	asking, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	files = slices.Clone(files)
	for pause := time.Millisecond; len(files) > 0; pause *= 2 {
		set := kadm.TopicsSet{}
		for _, f := range files {
			set.Add(f.route.Raw, f.partition)
		}
		described, why := x.adm.DescribeProducers(asking, set)
		files = slices.DeleteFunc(files, func(f *File) bool {
			p, answered := described[f.route.Raw].Partitions[f.partition]
			own, active := p.ActiveProducers[producer]
			why = cmp.Or(why, p.Err)
			return answered && p.Err == nil && (!active || own.CurrentTxnStartOffset < 0)
		})
		if len(files) == 0 || why != nil || pause > time.Second/2 {
			for _, f := range files {
				err = x.pause(ctx, f.in, cmp.Or(why, errHanging))
			}
			break
		}
		_ = wait.For(ctx, pause)
	}
	return err
}
