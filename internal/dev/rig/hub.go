package rig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/redis/go-redis/v9"

	"dedupledger/internal/dev/devservices"
)

// HubOptions say how a hub differs from the program's defaults.
type HubOptions struct {
	ID       ID                    // is part of the names of its database, group and topics
	Dedup    string                // "": the stage's program
	Postgres *devservices.Postgres // nil: the stage's server
	OwnRedis bool                  // so that all work and keys there are the hub's

	// Env has further settings as NAME=value. Names and addresses are variables too, because
	// `dedup init` writes a hub's rules only into a new file.
	Env []string
	// Rules is the text of its file, unless SetUp is `init` and writes that.
	Rules string
	// SetUp is the command that creates its topics, if it needs any.
	SetUp []string
}

// Hub is an installation of one build, for a benchmark. The build runs its own migrations and
// commands, so that a changed default counts.
type Hub struct {
	ID       ID
	Program  Program
	Address  string // of its HTTP listener, unless Env has another
	Database *devservices.Database
	DB       *pgx.Conn          // the administrator's
	Redis    *devservices.Redis // nil without OwnRedis
	Process  *Process           // the one that was started last

	stage    *Stage
	started  []*Process
	backends map[int]time.Duration // CPU time by PID
}

// Install does what an operator does before the first start. It leaves nothing behind if it fails.
func (s *Stage) Install(ctx context.Context, o HubOptions) (*Hub, error) {
	h := &Hub{ID: o.ID, stage: s, backends: map[int]time.Duration{}}
	err := h.reserve(ctx, &o)
	if err == nil {
		err = h.setUp(ctx, &o)
	}
	if err != nil {
		h.Remove(ctx)
		return nil, err
	}
	return h, nil
}

// reserve gets the hub its database, its Redis and its address.
func (h *Hub) reserve(ctx context.Context, o *HubOptions) (err error) {
	create := h.stage.CreateDatabase
	if o.Postgres != nil {
		create = o.Postgres.CreateDatabase
	}
	name := "bench_" + strings.ReplaceAll(string(h.ID), "-", "_")
	db, err := create(context.WithoutCancel(ctx), name) // or an interrupt could leave it behind
	if err != nil {
		return err
	}
	if err := h.connect(ctx, db); err != nil {
		return err
	}

	if o.OwnRedis {
		h.Redis, err = h.stage.Services.StartRedisWith(ctx) // a native one, whose CPU time can be read
		if err != nil {
			return err
		}
	}
	h.Address, err = FreeAddress()
	return err
}

func (h *Hub) connect(ctx context.Context, db *devservices.Database) (err error) {
	h.Database = db
	h.DB, err = pgx.Connect(ctx, db.AdminURL)
	if err != nil {
		return fmt.Errorf("connecting to PostgreSQL: %w", err)
	}
	return nil
}

func (h *Hub) setUp(ctx context.Context, o *HubOptions) error {
	h.Program = Program{Path: cmp.Or(o.Dedup, h.stage.Dedup), Env: slices.Concat(h.variables(), o.Env)}
	if err := h.Program.Migrate(ctx, h.Database.OwnerURL); err != nil {
		return err
	}

	h.Program.Config = h.File(".yaml")
	if !slices.Contains(o.SetUp, "init") {
		if err := h.WriteRules(o.Rules); err != nil {
			return err
		}
	}
	if len(o.SetUp) == 0 {
		return nil
	}
	_, err := h.Program.Command(ctx, o.SetUp...)
	if err != nil {
		_, err = h.Program.Command(ctx, o.SetUp...) // a lone broker that is busy knows a topic late
	}
	return err
}

func (h *Hub) variables() []string {
	services := h.stage.Services
	cache := []string{"DEDUP_REDIS_ADDRS=" + services.RedisAddr, "DEDUP_REDIS_PREFIX=" + h.ID.RedisPrefix()}
	if h.Redis != nil {
		cache = []string{"DEDUP_REDIS_ADDRS=" + h.Redis.Addr()}
	}
	return append(cache,
		"DEDUP_KAFKA_BROKERS="+strings.Join(services.KafkaBrokers, ","),
		"DEDUP_KAFKA_GROUP="+h.ID.Group(),
		`DEDUP_TOPICS_RAW=^raw-ingest\.(`+regexp.QuoteMeta(string(h.ID))+`\..+)$`,
		"DEDUP_TOPICS_DUPLICATES="+h.ID.Duplicates(),
		"DEDUP_TOPICS_DEAD_LETTER="+h.ID.DeadLetter(),
		"DEDUP_TOPICS_OPERATOR=dedup-operator."+string(h.ID),
		"DEDUP_TOPICS_CREATE_REPLICATION=1",
		"DEDUP_POSTGRES_URL="+h.Database.AppURL,
		listenVariable+h.Address,
	)
}

// File returns a path in the stage's folder that no other hub uses.
func (h *Hub) File(suffix string) string { return filepath.Join(h.stage.Dir, string(h.ID)+suffix) }

// WriteRules replaces the hub's file.
func (h *Hub) WriteRules(rules string) error {
	return os.WriteFile(h.Program.Config, []byte("log: {format: text}\n"+rules+"\n"), 0o600)
}

// Owner returns the program with the login of the schema's owner.
func (h *Hub) Owner() Program { return h.Program.With("DEDUP_POSTGRES_URL=" + h.Database.OwnerURL) }

// MoveTo drops the hub's database, and goes on with another one, as after a restore.
func (h *Hub) MoveTo(ctx context.Context, db *devservices.Database) error {
	h.dropDatabase(ctx)
	h.Program = h.Program.With("DEDUP_POSTGRES_URL=" + db.AppURL)
	return h.connect(ctx, db)
}

// Start runs `dedup run` or `dedup serve` with further variables, and sets Process.
func (h *Hub) Start(command string, env ...string) error {
	p, err := h.Program.With(env...).Start(h.File(fmt.Sprintf("-%d.log", len(h.started))), command)
	if err != nil {
		return err
	}
	h.Process = p
	h.started = append(h.started, p)
	return nil
}

// Started returns all processes of the hub, also those that have ended.
func (h *Hub) Started() []*Process { return h.started }

// Counted returns the number of records and requests that the ledger has counted.
func (h *Hub) Counted(ctx context.Context) (n int64, err error) {
	err = h.DB.QueryRow(ctx, `select coalesce(sum(count), 0)::bigint from dedup_hour`).Scan(&n)
	return n, err
}

// Verdicts returns those counts by status. It connects anew, because the server may have been restarted.
func (h *Hub) Verdicts(ctx context.Context) (counts map[string]int64, err error) {
	conn, err := pgx.Connect(ctx, h.Database.AdminURL)
	if err != nil {
		return nil, fmt.Errorf("connecting to PostgreSQL: %w", err)
	}
	defer func() { _ = conn.Close(context.WithoutCancel(ctx)) }()

	const query = `select coalesce(json_object_agg(status, n), '{}')
		from (select status, sum(count) as n from dedup_hour group by status) sums`
	if err := conn.QueryRow(ctx, query).Scan(&counts); err != nil {
		return nil, fmt.Errorf("reading the counts: %w", err)
	}
	maps.DeleteFunc(counts, func(_ string, n int64) bool { return n == 0 })
	return counts, nil
}

// Topics returns the topics that have the hub's ID between the dots of their names.
func (h *Hub) Topics(ctx context.Context) ([]string, error) {
	all, err := h.stage.Admin.ListTopics(ctx)
	return slices.DeleteFunc(all.Names(), func(topic string) bool { return !h.ID.isPartOf(topic) }), err
}

func (id ID) isPartOf(topic string) bool {
	return slices.Contains(strings.Split(strings.TrimSuffix(topic, "-items"), "."), string(id))
}

// Remove kills the hub's processes and deletes its data, also after an interrupt. It only reports a
// failure, which spoils no figure.
func (h *Hub) Remove(ctx context.Context) {
	ctx = context.WithoutCancel(ctx)
	var errs []error
	for _, p := range h.started {
		if p.Ended() == nil {
			errs = append(errs, p.Kill())
		}
	}
	errs = append(errs, h.emptyRedis(ctx))
	h.dropDatabase(ctx)

	names, err := h.Topics(ctx)
	h.stage.DropTopics(ctx, names...)
	if err := errors.Join(append(errs, err)...); err != nil {
		h.stage.say("the hub %s was not removed: %v", h.ID, err)
	}
}

func (h *Hub) dropDatabase(ctx context.Context) {
	if h.DB != nil {
		_ = h.DB.Close(ctx) // the server may have ended the connection
	}
	if h.Database != nil {
		h.stage.DropDatabase(ctx, h.Database)
	}
}

// emptyRedis stops the hub's own server, or deletes its keys from the shared one.
func (h *Hub) emptyRedis(ctx context.Context) error {
	if h.Redis != nil {
		return h.Redis.Close()
	}

	client := redis.NewClient(&redis.Options{Addr: h.stage.Services.RedisAddr, DisableIdentity: true})
	defer func() { _ = client.Close() }()
	for cursor := uint64(0); ; {
		keys, next, err := client.Scan(ctx, cursor, h.ID.RedisPrefix()+"*", 10_000).Result()
		if len(keys) > 0 {
			err = client.Del(ctx, keys...).Err()
		}
		if next == 0 || err != nil {
			return err
		}
		cursor = next
	}
}
