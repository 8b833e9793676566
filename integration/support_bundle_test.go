package integration

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/ledgerdb"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/hung"
	"dedupledger/internal/dev/rig"
)

const deleteWithin = 5 * time.Second

// setup says how a bundle differs from the usual one.
type setup struct {
	Hub        bool     // the preset with splitting, as support_hub_test.go describes
	Topics     []string // last parts of the raw topics' names; default "as2"
	Partitions int      // of every topic; default 4
	Flows      string   // YAML list items, one a line, put before the built-in rules
	Kafka      string   // host:port instead of the run's Kafka
	Restricted string   // host:port where that Kafka holds the program to its rights
	Redis      string   // host:port instead of the run's Redis
	Postgres   *devservices.Postgres
	HasLedger  bool // Postgres is a copy of shared.server
	Unprepared bool // neither migrated nor topics made
	NoTopics   bool // only migrated
	Ungranted  bool // the filter has no rights on Kafka yet
}

// bundle is one test's own corner of the services: topics, consumer group,
// database and Redis prefix that no other test uses.
type bundle struct {
	id          string
	raw         []string // topic names, in the order of setup.Topics
	clean       []string
	duplicates  string
	deadLetter  string
	perTenant   []string // duplicates and dead-letter topics of single tenants, in the place of those two
	group       string
	redisPrefix string
	brokers     []string // for the test
	restricted  string   // host:port for the program, which is held to its rights there; "": brokers
	redisUser   string   // ACL user of the filter; "": default
	partitions  int
	hub         bool
	config      string // path of dedup.yaml
	dir         string
	db          *devservices.Database
	unprepared  bool // its database began without a ledger

	client *kgo.Client // produces
	admin  *kadm.Client

	mu      sync.Mutex
	sent    []sent
	waiting []part
	batches atomic.Int32 // numbers their interchanges

	refusesShortClean bool // see keepingClean
}

func newBundle(t *testing.T, s setup) *bundle {
	t.Helper()
	id := rig.ID(uuid.NewString()[:8])
	b := &bundle{
		id: string(id), group: id.Group(), redisPrefix: id.RedisPrefix(),
		duplicates: id.Duplicates(), deadLetter: id.DeadLetter(),
		partitions: max(s.Partitions, 0), dir: t.TempDir(), brokers: shared.services.KafkaBrokers,
		restricted: shared.services.KafkaRestricted, hub: s.Hub, unprepared: s.Unprepared,
	}
	if b.partitions == 0 {
		b.partitions = 4
	}
	if s.Topics == nil {
		s.Topics = []string{"as2"}
	}
	for _, name := range s.Topics {
		b.raw = append(b.raw, id.Raw(name))
		b.clean = append(b.clean, id.Clean(name))
	}
	if s.Kafka != "" {
		b.brokers, b.restricted = []string{s.Kafka}, s.Restricted
	}
	b.connect(t)
	b.grantRights(t, s)
	if b.hub {
		b.prepareHub(t)
	}
	t.Cleanup(func() { b.deleteTopics(t) })
	b.createDatabase(t, s)
	b.writeConfig(t, s)
	if !s.Unprepared && s.Postgres != nil && !s.HasLedger {
		b.migrate(t)
	}
	if !s.Unprepared && !s.NoTopics {
		b.ensureTopics(t)
	}
	return b
}

func (b *bundle) connect(t *testing.T) {
	t.Helper()
	c, err := kgo.NewClient(kgo.SeedBrokers(b.brokers...),
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.Lz4Compression()),
		kgo.ProducerBatchMaxBytes(largestBatch), kgo.ProducerLinger(0))
	require.NoError(t, err)
	t.Cleanup(c.Close)
	b.client, b.admin = c, kadm.NewClient(c)
}

// deleteTopics leaves a Kafka that outlives the run as it was found. A test may
// have stopped its own one by now: that is no failure.
func (b *bundle) deleteTopics(t *testing.T) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), deleteWithin)
	defer cancel()
	names := b.outputs()
	for _, raw := range b.raw {
		names = append(names, raw, "intake."+raw)
	}
	if _, err := b.admin.DeleteTopics(ctx, names...); err != nil {
		t.Logf("deleting the bundle's topics: %v", err)
	}
}

func (b *bundle) createDatabase(t *testing.T, s setup) {
	t.Helper()
	create := shared.template.Copy
	switch {
	case s.HasLedger:
		create = func(ctx context.Context, name string) (*devservices.Database, error) {
			return ledgerdb.Claim(ctx, s.Postgres, name)
		}
	case s.Postgres != nil:
		create = s.Postgres.CreateDatabase
	case s.Unprepared:
		create = shared.services.CreateDatabase
	}
	db, err := create(t.Context(), "dedup_"+b.id)
	require.NoError(t, err)
	b.db = db
	if s.Postgres == nil { // a test's own server goes as a whole, and may be down by then
		t.Cleanup(func() { require.NoError(t, db.Drop(context.WithoutCancel(t.Context()))) })
	}
}

// expiresSoon is the environment of a filter that a test freezes or kills for good:
// the broker soon evicts it and aborts its transaction. All other filters have
// timeouts that a busy machine does not reach.
func expiresSoon(env ...string) []string {
	return append([]string{"DEDUP_KAFKA_SESSION_TIMEOUT=6s", "DEDUP_KAFKA_REBALANCE_TIMEOUT=6s", "DEDUP_KAFKA_TRANSACTION_TIMEOUT=12s"}, env...)
}

func (b *bundle) writeConfig(t *testing.T, s setup) {
	t.Helper()
	c := rig.Config{
		ID: rig.ID(b.id), Brokers: b.brokers, Redis: []string{cmp.Or(s.Redis, shared.services.RedisAddr)},
		Postgres: b.db.AppURL, Partitions: b.partitions, Flows: s.Flows,
		Settings: rig.Settings{"kafka.session_timeout": "45s", "processor.sessions": "2", "processor.slot": "0", "topics.create.raw_retention": "3d"},
	}
	if b.restricted != "" {
		c.Brokers = []string{b.restricted}
		c.Settings["kafka.sasl"] = fmt.Sprintf("{mechanism: PLAIN, username: %s, password: %s}",
			devservices.UserFilter, devservices.RestrictedPassword(devservices.UserFilter))
	}
	if b.hub {
		maps.Copy(c.Settings, rig.Settings{"preset": "hub", "channels": "[" + strings.Join(hubChannels, ", ") + "]", "topics.intake": "'intake.{raw}'"})
	}
	if b.redisUser != "" {
		maps.Copy(c.Settings, rig.Settings{"redis.username": b.redisUser, "redis.password": redisPassword, "redis.timeout": "3s"})
	}
	b.config = filepath.Join(b.dir, "dedup.yaml")
	require.NoError(t, c.Write(b.config))
}

// patientConnect is for a command, which unlike a filter ends when a busy machine delays its connection.
const patientConnect = "DEDUP_POSTGRES_POOL_CONNECT_TIMEOUT=1m"

// program is this checkout's dedup with the bundle's configuration.
func (b *bundle) program(t *testing.T, env ...string) rig.Program {
	t.Helper()
	binary, err := shared.binary()
	require.NoError(t, err)
	return rig.Program{Path: binary, Config: b.config, Env: []string{patientConnect, rig.LessGC}}.With(env...)
}

// migrate runs `dedup migrate up` as the database's owner.
func (b *bundle) migrate(t *testing.T) {
	t.Helper()
	b.command(t, []string{"DEDUP_POSTGRES_URL=" + b.db.OwnerURL}, "migrate", "up")
}

// ensureTopics runs `dedup topics ensure` with the raw topics' names.
func (b *bundle) ensureTopics(t *testing.T) {
	t.Helper()
	b.command(t, nil, append([]string{"topics", "ensure"}, b.raw...)...)
}

// command runs the program with the bundle's configuration and requires exit 0.
func (b *bundle) command(t *testing.T, env []string, args ...string) (stdout string) {
	t.Helper()
	r := b.try(t, env, args...)
	require.Zero(t, r.code, "dedup %s\n%s", strings.Join(args, " "), r.stderr)
	return r.stdout
}

// result of a command that ended.
type result struct {
	stdout, stderr string
	code           int
}

// try runs the program with the bundle's configuration.
func (b *bundle) try(t *testing.T, env []string, args ...string) result {
	t.Helper()
	program := b.program(t, b.asMaker(args)...).With(b.keepingClean(args)...).With(env...)
	ctx, cancel := context.WithTimeoutCause(t.Context(), hung.Limit,
		fmt.Errorf("dedup %s did not end within %s", strings.Join(args, " "), hung.Limit))
	defer cancel()
	c := program.Cmd(ctx, args...)
	var out, errs bytes.Buffer
	c.Stdout, c.Stderr = &out, &errs
	if err := c.Run(); err != nil {
		require.NoError(t, context.Cause(ctx))
		require.ErrorAs(t, err, new(*exec.ExitError))
	}
	if c.ProcessState.Success() && b.db != nil && len(args) > 0 && (args[0] == "init" || args[0] == "migrate") {
		_ = rig.SetSecret(ctx, b.db.OwnerURL) // without it, the test's first request to the API fails
	}
	return result{out.String(), errs.String(), c.ProcessState.ExitCode()}
}

func environment(env []string) []string { return rig.Environ(env) }

// query asks the bundle's database as its administrator.
func (b *bundle) query(ctx context.Context, q string, row func(pgx.Rows) error, args ...any) error {
	c, err := pgx.Connect(ctx, b.db.AdminURL)
	if err != nil {
		return fmt.Errorf("connecting to the bundle's database: %w", err)
	}
	defer c.Close(context.WithoutCancel(ctx))
	rows, err := c.Query(ctx, q, args...)
	if err != nil {
		return fmt.Errorf("asking the bundle's database: %w", err)
	}
	defer rows.Close()
	for rows.Next() {
		if err := row(rows); err != nil {
			return fmt.Errorf("reading the database's answer: %w", err)
		}
	}
	return rows.Err()
}

// outputs are the names of all output topics.
func (b *bundle) outputs() []string {
	if len(b.perTenant) > 0 {
		return slices.Concat(b.clean, b.perTenant)
	}
	return append(slices.Clone(b.clean), b.duplicates, b.deadLetter)
}
