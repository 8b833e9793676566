package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/rig"
)

const tenantsPerTopic = 10

// hub is an installation as `dedup init` sets it up. It has its own PostgreSQL, so that all work there is its own.
type hub struct {
	id      rig.ID
	tenants int
	records int // of each tenant
	dir     string
	address string
	values  map[string]string

	program  rig.Program
	server   *rig.Process  // dedup run
	endedCPU time.Duration // of the commands and servers that have ended
	database *devservices.Database
	db       *pgx.Conn
	kafka    *kgo.Client
}

func newHub(dir, name string, tenants int, o options) *hub {
	h := &hub{id: rig.ID(fmt.Sprint(name, os.Getpid())), tenants: tenants, records: o.records, dir: filepath.Join(dir, name)}
	h.program = rig.Program{Path: o.binary, Config: h.file("dedup.yaml")}
	h.values = h.fixedValues()
	return h
}

func (h *hub) file(name string) string { return filepath.Join(h.dir, name) }

func (h *hub) rawTopic(tenant int) string {
	return h.id.Raw(fmt.Sprint("edi", tenant/tenantsPerTopic))
}

func (h *hub) describe() string {
	return fmt.Sprintf("-c %s, http://%s, %s", h.program.Config, h.address, h.database.AdminURL)
}

// open installs the hub and sends its backlog. Call close even if it fails.
func (h *hub) open(ctx context.Context, services *devservices.Services) (err error) {
	if err := os.MkdirAll(h.file("archive"), 0o700); err != nil {
		return err
	}
	h.kafka, err = kgo.NewClient(kgo.SeedBrokers(services.KafkaBrokers...))
	if err != nil {
		return err
	}
	if err := h.openPostgres(ctx, services); err != nil {
		return err
	}
	if err := h.install(ctx, services); err != nil {
		return err
	}
	if err := h.writeFiles(); err != nil {
		return err
	}
	return h.sendBacklog(ctx)
}

func (h *hub) openPostgres(ctx context.Context, services *devservices.Services) error {
	// Vacuums and checkpoints would count for whichever job they meet.
	server, err := services.StartPostgres(ctx, "shared_preload_libraries=pg_stat_statements", "autovacuum_naptime=1d", "checkpoint_timeout=1h")
	if err != nil {
		return err
	}
	h.database, err = server.CreateDatabase(ctx, string(h.id))
	if err != nil {
		return err
	}
	h.db, err = pgx.Connect(ctx, h.database.AdminURL)
	if err != nil {
		return err
	}
	_, err = h.db.Exec(ctx, "create extension pg_stat_statements")
	return err
}

func (h *hub) install(ctx context.Context, services *devservices.Services) (err error) {
	h.address, err = rig.FreeAddress()
	if err != nil {
		return err
	}
	redis, err := services.StartRedis(ctx)
	if err != nil {
		return err
	}

	args := []string{
		"init", "--kafka", strings.Join(services.KafkaBrokers, ","), "--redis", redis.Addr(),
		"--postgres", h.database.AppURL, "--postgres-owner", h.database.OwnerURL,
	}
	for _, setting := range []string{
		"kafka.group=" + h.id.Group(),
		`topics.raw=^raw-ingest\.(` + string(h.id) + `\..+)$`,
		"topics.duplicates=" + h.id.Duplicates(),
		"topics.dead_letter=" + h.id.DeadLetter(),
		"topics.operator=dedup-operator." + string(h.id),
		"topics.create.partitions=2",
		"topics.create.replication=1",
		"redis.timeout=2s", // on a busy machine the default skips Redis
		"http.listen=" + h.address,
		"archive.dir=" + h.file("archive"),
		"archive.allow_ephemeral=true",
	} {
		args = append(args, "--set", setting)
	}
	for tenant := 0; tenant < h.tenants; tenant += tenantsPerTopic {
		args = append(args, h.rawTopic(tenant))
	}
	if _, err := h.program.Command(ctx, args...); err != nil {
		return err
	}
	_, err = h.program.Command(ctx, "init", h.id.Raw("orders"), "--id", "/id", "--tenant", "none", "--flow", "shop")
	return err
}

// topics returns those of the hub's topics that start with one of the prefixes.
func (h *hub) topics(ctx context.Context, prefixes ...string) (names []string, err error) {
	all, err := kadm.NewClient(h.kafka).ListTopics(ctx)
	for _, name := range all.Names() {
		hasPrefix := slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
		if hasPrefix && strings.Contains(name, string(h.id)) {
			names = append(names, name)
		}
	}
	return names, err
}

func (h *hub) close(ctx context.Context) (err error) {
	if h.server != nil {
		err = h.server.Kill()
	}
	if h.db != nil {
		err = errors.Join(err, h.db.Close(ctx))
	}
	if h.kafka == nil {
		return err
	}
	defer h.kafka.Close()

	names, listing := h.topics(ctx, "")
	_, deleting := kadm.NewClient(h.kafka).DeleteTopics(ctx, names...)
	return errors.Join(err, listing, deleting)
}
