package health

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/base/wait"
	"dedupledger/internal/config"
	"dedupledger/internal/config/clients"
	"dedupledger/internal/core/consumergroup"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/topics"
)

const areaSplit = "Split stage"

// NotSplitting is the finding of a split stage without members.
const NotSplitting = "It is not running, so files stay in the intake topics"

// OpenSplitStage returns an Installation that looks at the intake topics and their group. Its
// clients connect on first use. The caller sets Positions and LedgerID.
func OpenSplitStage(c *config.Config, router *topics.Router, opts ...kgo.Opt) (in *Installation, end func(), err error) {
	names := c.Topics.Names
	names.Raw = router.IntakePattern() // a Reader refuses topics that its router does not know
	intakes, err := topics.New(names)
	if err != nil {
		return nil, nil, fmt.Errorf("compiling the names of the intake topics: %w", err)
	}
	opts = slices.Concat(clients.KafkaOptions(c.Kafka), []kgo.Opt{kgo.ClientID("dedup-ledger-status")}, opts)
	adm, err := kadm.NewOptClient(opts...)
	if err != nil {
		return nil, nil, fmt.Errorf("preparing the Kafka client: %w", err)
	}
	reader := records.New(records.Config{Client: opts, Router: intakes, Principal: clients.Principal(c.Kafka)})
	in = &Installation{Kafka: adm, First: reader.First, IsRaw: intakes.IsRaw, Group: c.Kafka.SplitGroup(), isStage: true}
	in.mayLackFiles = len(c.Topics.IDs)+len(c.Topics.Scopes) > 0
	in.ScopeOf = NewScopeReader(c, router)
	return in, func() { reader.Close(); adm.Close() }, nil
}

// lookAtStage leaves Lag nil if it is unknown.
func (in *Installation) lookAtStage(ctx context.Context) (found client.Findings) {
	fs := (*findings)(&found.Items)
	ctx, cancel := context.WithTimeout(ctx, kafkaTimeout)
	defer cancel()
	intakes, err := in.Kafka.ListTopics(ctx)
	maps.DeleteFunc(intakes, func(name string, _ kadm.TopicDetail) bool { return !in.IsRaw(name) })
	if err == nil && len(intakes) == 0 {
		if !in.mayLackFiles {
			fs.fix(client.LevelWarn, areaSplit, "No topic that this process may see matches topics.intake", "dedup topics check")
		}
		return found
	}
	var all []*backlog
	if err == nil {
		rows := in.positions(ctx)
		fs.addBlocked(intakes, rows)
		all, err = in.backlogs(ctx, intakes, rows)
	}
	if err != nil && !errors.Is(err, errNoAge) {
		fs.add(client.LevelWarn, areaSplit, "Unknown: "+err.Error())
		return found
	}
	if g, err := consumergroup.Describe(ctx, in.Kafka, in.Group); err == nil {
		fs.addStageMembers(g)
	}
	found.Lag = lagOf(intakes.Names(), all, in.now())
	for _, b := range all { // a record may be unreadable, or its timestamp in the future
		if l := &found.Lag[slices.Index(intakes.Names(), b.topic)]; b.waiting() > 0 {
			l.OldestSeconds = max(l.OldestSeconds, in.now().Sub(b.since).Seconds())
		}
	}
	fs.addLag(found.Lag, all, in.now())
	found.Items[len(found.Items)-1].Area = areaSplit
	return found
}

func (fs *findings) addStageMembers(g consumergroup.Group) {
	if len(g.Members) == 0 {
		fs.fix(client.LevelFail, areaSplit, NotSplitting, "dedup run")
	}
	for _, m := range g.Members {
		if !consumergroup.IsFilter(m.ClientID) {
			fs.fix(client.LevelFail, areaSplit, fmt.Sprintf("Client %q is in its group and takes files away", m.ClientID), "give that client a group of its own")
		}
	}
}

// ExportLag keeps the split stage's lag metrics current until ctx ends. It asks Kafka, so they
// also grow for a partition that no process reads.
func (in *Installation) ExportLag(ctx context.Context, reg prometheus.Registerer, interval time.Duration) {
	metrics, labels := promauto.With(reg), []string{"topic"}
	oldest := metrics.NewGaugeVec(prometheus.GaugeOpts{Name: "dedup_split_oldest_seconds", Help: "Age of the oldest file that waits in an intake topic; 0 when caught up."}, labels)
	var exported []client.TopicLag
	for {
		if lag := in.lag(ctx); lag != nil {
			for _, l := range exported {
				if !slices.ContainsFunc(lag, func(now client.TopicLag) bool { return now.Topic == l.Topic }) {
					oldest.DeleteLabelValues(l.Topic)
				}
			}
			for _, l := range lag {
				oldest.WithLabelValues(l.Topic).Set(l.OldestSeconds)
			}
			exported = lag
		}
		if wait.For(ctx, interval) != nil {
			return
		}
	}
}

// lag ends with ctx, unlike Status.
func (in *Installation) lag(ctx context.Context) []client.TopicLag {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.routine = true
	defer func() { in.routine = false }()
	return in.lookAtStage(ctx).Lag
}
