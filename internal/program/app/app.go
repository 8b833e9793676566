package app

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/config"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/config/clients"
	"dedupledger/internal/config/rollout"
	"dedupledger/internal/core/fetchbudget"
	"dedupledger/internal/core/installation"
	"dedupledger/internal/feature/actions"
	"dedupledger/internal/feature/actions/decisions"
	"dedupledger/internal/feature/intake"
	"dedupledger/internal/feature/watch/health"
	"dedupledger/internal/feature/watch/monitor"
	"dedupledger/internal/feature/watch/tracing"
	"dedupledger/internal/keys/decode"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
	"dedupledger/ledger/hot"
	"dedupledger/processor"
)

// Values of the component label of dedup_build_info.
const (
	componentFilter = "filter"
	componentAPI    = "api"
)

const (
	stopTimeout = 10 * time.Second
)

// Options are the inputs of Run and Serve.
type Options struct {
	Config  *config.Config
	Version string
	Log     *slog.Logger
	// Leaving is closed to make the process leave its consumer group when it stops.
	// Otherwise it stays a member, ready for a restart.
	Leaving <-chan struct{}
	// NoAPI makes Run serve only health and metrics on http.listen.
	NoAPI bool
	// Reread, if set, loads the configuration as it is now, for the console's checks.
	Reread func() (*config.Config, error)
	// Terminal, if set, gets a link that signs in to the console.
	Terminal io.Writer
	// ClientOptions are added to every Kafka client; for tests.
	ClientOptions []kgo.Opt
}

// app holds the parts of a running process.
type app struct {
	Options

	actions *actions.Service     // nil without Kafka
	split   *intake.Stage        // nil without topics.intake
	stage   *health.Installation // its status
	journal *decisions.Journal
	home    *installation.Home
	gate    *installation.Gate
	// replaced ends the process, because another database has taken over.
	replaced func()

	cleanup     cleanup
	ready       *health.Readiness
	reg         *prometheus.Registry
	cold        *cold.Ledger
	hot         *hot.Hot // nil without Redis
	tiers       *ledger.Tiers
	slot        config.Slot
	number      atomic.Int64    // the current slot
	slots       processor.Slots // nil if the slot is configured
	fetchBudget *fetchbudget.Budget
	refusals    *monitor.Refusals
	kafkaOutage *monitor.Outage
	pgOutage    *monitor.Outage
	keyRules    rollout.KeyRules
	activated   *activatedRules
	evaluator   *decode.Evaluator
	metrics     *monitor.TierMetrics
	trace       tracing.Hooks
	verdicts    *processor.Counters
	component   string        // filter, api
	drain       *health.Drain // nil: there is no API
	consoleURL  string
	auth        *auth.Authenticator // nil: there is no API, and no token counts
}

func newApp(o Options, component string) *app {
	a := &app{Options: o, ready: health.ForFilter(), reg: prometheus.NewRegistry(), component: component}
	a.fetchBudget = fetchbudget.New(o.Config.Kafka.FetchBudget)
	if o.Config.HTTP.Listen != "" && !o.NoAPI {
		a.drain = health.NewDrain()
	}
	a.cleanup.log = o.Log
	hot.RouteLibraryLog(o.Log.With("component", "redis"))
	a.reg.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	monitor.BuildInfo(a.reg, a.Version, a.components())
	a.verdicts = processor.NewCounters(a.reg, o.Config.Metrics.Scopes)
	return a
}

func (a *app) components() []string {
	if a.component == componentFilter && a.drain != nil {
		return []string{componentFilter, componentAPI}
	}
	return []string{a.component}
}

// stop runs the shutdown steps and adds their errors to *err.
func (a *app) stop(ctx context.Context, err *error) {
	stop, cancel := context.WithTimeoutCause(context.WithoutCancel(ctx), stopTimeout, errors.New("stopping timed out after "+stopTimeout.String()))
	defer cancel()
	*err = errors.Join(*err, a.cleanup.run(stop))
}

// Run filters until ctx ends. Temporary failures are retried and reported in the log
// and /readyz; permanent ones are returned. Call it once per process, because go-redis
// has a global logger.
func Run(ctx context.Context, o Options) (err error) {
	a := newApp(o, componentFilter)
	a.refusals = monitor.NewRefusals(func(err error) error { return clients.ExplainKafka(o.Config.Kafka, err) }, o.Log)
	defer a.stop(ctx, &err)
	work, end := a.untilReplaced(ctx)
	defer end(&err)
	newProcessor, err := a.start(work)
	if err != nil {
		if ctx.Err() != nil {
			return nil // stopped during startup
		}
		return err
	}
	defer a.delayShutdown(ctx)()
	defer a.logStop(ctx)()
	defer a.logLeaving()()
	if err := a.filter(work, newProcessor); err != nil {
		return fmt.Errorf("the filter ended: %w", err)
	}
	a.Log.Info("stopped")
	return nil
}

// start opens the parts in dependency order. They stop in reverse.
func (a *app) start(ctx context.Context) (func(prometheus.Registerer, <-chan struct{}) *processor.Processor, error) {
	if err := a.openTracing(ctx); err != nil {
		return nil, err
	}
	if err := a.openAuth(ctx); err != nil {
		return nil, err
	}
	addr, err := a.listen(ctx, a.opsHandler())
	if err != nil {
		return nil, err
	}
	a.Log.Info("starting", "version", a.Version, "http", addr.http, "ops", addr.ops, "group", a.Config.Kafka.Group)
	if err := a.readSlot(); err != nil {
		return nil, err
	}
	set, err := a.compile(ctx)
	if err != nil {
		return nil, err
	}
	if err := a.openCold(ctx, a.initialConnectionName()); err != nil {
		return nil, err
	}
	a.watchPostgres(ctx)
	a.background(ctx, "gap monitor", (&monitor.Gaps{Count: a.cold.OpenGaps, Interval: gapsInterval, Registry: a.reg}).Run)
	if err := a.openJournal(ctx); err != nil {
		return nil, err
	}
	if err := a.awaitRules(ctx); err != nil {
		return nil, err
	}
	a.catchUpEarly(ctx)
	if err := a.takeSlot(ctx); err != nil {
		return nil, err
	}
	if err := a.openHot(ctx); err != nil {
		return nil, err
	}
	a.openTiers()
	a.watchRedis(ctx)
	if err := a.openActions(ctx, set); err != nil {
		return nil, err
	}
	if err := a.openAPI(ctx, set); err != nil {
		return nil, err
	}
	if err := a.awaitKafka(ctx, a.evaluator.Router); err != nil {
		return nil, err
	}
	if err := a.openSplitStage(ctx, set); err != nil {
		return nil, err
	}
	a.startPurge(ctx, set)
	rollout.RegisterWindows(a.reg, set)
	rollout.WarnObserving(a.Log, a.reg, set)
	for _, w := range set.Unreachable() {
		a.Log.Warn("a flow setting does not do what it says", "problem", w.Error())
	}
	return func(reg prometheus.Registerer, leaving <-chan struct{}) *processor.Processor {
		c := a.processorConfig()
		c.Registry, c.Leaving = reg, leaving
		return processor.New(c)
	}, nil
}

// openTiers makes the two-tier ledger of the filter.
func (a *app) openTiers() {
	gate := ledger.IngressKafka
	a.tiers = ledger.NewTiers(ledger.TiersConfig{
		Cold: a.cold, Hot: a.cache(), Mismatches: a.cold, Log: a.Log.With("component", "hot"), Observe: a.metrics.Observe(gate),
	})
	a.metrics.RegisterMismatches(gate, a.tiers)
	a.cleanup.onStop("cache writes", a.tiers.Close)
}
