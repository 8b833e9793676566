package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"dedupledger/internal/dev/rig"
)

const tenantsPerTopic = 10

// hub is an installation as `dedup init` sets it up. It has its own PostgreSQL, so that all work there is its own.
type hub struct {
	*rig.Hub
	stage   *rig.Stage
	tenants int
	records int // of each tenant
	values  map[string]string

	endedCPU time.Duration // of the commands and servers that have ended
}

func newHub(ctx context.Context, s *rig.Stage, name string, tenants, records int) (*hub, error) {
	// Vacuums and checkpoints would count for whichever job they meet.
	server, err := s.Services.StartPostgres(ctx, "shared_preload_libraries=pg_stat_statements", "autovacuum_naptime=1d", "checkpoint_timeout=1h")
	if err != nil {
		return nil, err
	}
	id := rig.ID(fmt.Sprint(name, os.Getpid()))
	archive := filepath.Join(s.Dir, string(id), "archive")
	if err := os.MkdirAll(archive, 0o700); err != nil {
		return nil, err
	}

	o := rig.HubOptions{ID: id, Postgres: server, OwnRedis: true, SetUp: []string{"init"}}
	o.Env = []string{
		"DEDUP_TOPICS_CREATE_PARTITIONS=2",
		"DEDUP_REDIS_TIMEOUT=2s", // on a busy machine the default skips Redis
		"DEDUP_ARCHIVE_DIR=" + archive,
		"DEDUP_ARCHIVE_ALLOW_EPHEMERAL=true",
	}
	for tenant := 0; tenant < tenants; tenant += tenantsPerTopic {
		o.SetUp = append(o.SetUp, rawTopic(id, tenant))
	}
	installed, err := s.Install(ctx, o)
	if err != nil {
		return nil, err
	}

	h := &hub{Hub: installed, stage: s, tenants: tenants, records: records}
	h.values = h.fixedValues()
	return h, nil
}

// file is in the folder in which the hub's commands run.
func (h *hub) file(name string) string { return filepath.Join(h.stage.Dir, string(h.ID), name) }

func rawTopic(id rig.ID, tenant int) string { return id.Raw(fmt.Sprint("edi", tenant/tenantsPerTopic)) }

// describe returns what a command needs to work on the hub.
func (h *hub) describe() string {
	return fmt.Sprintf("env '%s' %s -c %s", strings.Join(h.Program.Env, "' '"), h.Program.Path, h.Program.Config)
}

// fill adds the topic of orders, and sends the backlog.
func (h *hub) fill(ctx context.Context) error {
	if _, err := h.DB.Exec(ctx, "create extension pg_stat_statements"); err != nil {
		return err
	}
	if _, err := h.Program.Command(ctx, "init", h.ID.Raw("orders"), "--id", "/id", "--tenant", "none", "--flow", "shop"); err != nil {
		return err
	}
	if err := h.writeFiles(); err != nil {
		return err
	}
	return h.sendBacklog(ctx)
}
