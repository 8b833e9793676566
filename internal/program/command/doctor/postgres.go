package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

const areaPostgres = "postgres"

// Querier is a connection configured like the filter's.
type Querier interface {
	Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error)
	QueryRow(ctx context.Context, sql string, args ...any) pgx.Row
}

// Server holds PostgreSQL's settings.
type Server struct {
	Version, Number                          string // 15.20, 150020
	Fsync, FullPageWrites, Autovacuum        bool
	SynchronousCommit, Isolation, JIT        string // on the filter's connections
	MaxWAL, SharedBuffers, CheckpointSeconds int64  // bytes, bytes, seconds
	KeyIndexes                               int64  // bytes, of the months in which a new key is looked up by digest
	Avoidable                                int64  // those bytes that prefix indexes would save; see dedup_candidates
	WindowDays                               int64  // the longest window that a key has had
	LargerKeyIndex                           int64  // bytes, of the largest of those months
	SharedPayloadTree                        bool   // left by an upgrade
	MaxConnections, Reserved, Used           int64
	Role, SynchronousNames                   string
	StandbysSeen                             bool // the role may see which are attached
	StandbysAttached                         int  // synchronous ones
	Required                                 bool // postgres.require_sync_standby
	Pool                                     int  // connections of one process
}

const serverSQL = `
select split_part(current_setting('server_version'), ' ', 1), current_setting('server_version_num'),
	current_setting('fsync')::boolean, current_setting('full_page_writes')::boolean, current_setting('autovacuum')::boolean,
	current_setting('synchronous_commit'), current_setting('transaction_isolation'), current_setting('jit'),
	pg_size_bytes(current_setting('max_wal_size')), pg_size_bytes(current_setting('shared_buffers')),
	extract(epoch from current_setting('checkpoint_timeout')::interval)::bigint,
	current_setting('max_connections')::bigint, current_setting('superuser_reserved_connections')::bigint,
	(select count(*) from pg_stat_activity where backend_type = 'client backend' or backend_type is null),
	current_user, current_setting('synchronous_standby_names'), pg_has_role(current_user, 'pg_read_all_stats', 'usage'),
	(select count(*) from pg_stat_replication where sync_state in ('sync', 'quorum') and state = 'streaming'),
	coalesce(sum(key_index) filter (where not (by_number and indexed)), 0)::bigint, coalesce(sum(key_index) filter (where by_number and not indexed), 0)::bigint,
	coalesce(max(key_index), 0), to_regclass('public.dedup_ledger_payload_head') is not null, max(w.days)
from (select (coalesce(max(max_window), 0) + 86399) / 86400 as days,
		coalesce(max(max_window) filter (where strpos(scope, ':_') = 0), 0) as other_seconds from %s) w,
	generate_series(date_trunc('month', least(now() at time zone 'UTC' - make_interval(days => w.days), now() at time zone 'UTC' - interval '1 month')),
		now() at time zone 'UTC', '1 month') month,
	pg_relation_size(to_regclass('public.dedup_ledger' || to_char(month, '_YYYY_MM') || '_h_idx')) key_index,
	lateral (select month + interval '1 month' < now() at time zone 'UTC' - greatest(make_interval(secs => w.other_seconds), '31 days') as by_number, exists (
		select from pg_index where indisvalid and indexrelid = to_regclass('public.dedup_ledger' || to_char(month, '_YYYY_MM') || '_prefix')) as indexed) x`

// AskServer reads the settings.
func AskServer(ctx context.Context, q Querier) (s Server, err error) {
	var readable bool // the ledger may not be migrated yet
	if err := q.QueryRow(ctx, "select has_table_privilege(to_regclass('public.dedup_scope'), 'select') is true").Scan(&readable); err != nil {
		return Server{}, fmt.Errorf("reading PostgreSQL's settings: %w", err)
	}
	scopes := map[bool]string{true: "public.dedup_scope", false: "(select 0 as max_window, '' as scope) s"}[readable]
	err = q.QueryRow(ctx, fmt.Sprintf(serverSQL, scopes)).Scan(&s.Version, &s.Number, &s.Fsync, &s.FullPageWrites, &s.Autovacuum,
		&s.SynchronousCommit, &s.Isolation, &s.JIT, &s.MaxWAL, &s.SharedBuffers, &s.CheckpointSeconds,
		&s.MaxConnections, &s.Reserved, &s.Used, &s.Role, &s.SynchronousNames, &s.StandbysSeen, &s.StandbysAttached,
		&s.KeyIndexes, &s.Avoidable, &s.LargerKeyIndex, &s.SharedPayloadTree, &s.WindowDays)
	if err != nil {
		return Server{}, fmt.Errorf("reading PostgreSQL's settings: %w", err)
	}
	return s, nil
}

// Required and recommended minimums.
const (
	oldestPostgres     = "150000"
	leastWAL           = 8 << 30
	walPerIndexByte    = 5
	leastCheckpoint    = 30 * 60
	leastSharedBuffers = 128<<20 + 1 // more than the default
)

// Judge reports unsafe or slow settings.
func (s *Server) Judge() (fs Findings) {
	set := func(name, value string) string { // ALTER SYSTEM fails in a -c with two statements
		return fmt.Sprintf("set the parameter %[1]s to %[2]s in your provider's settings, or as a superuser: psql -c \"alter system set %[1]s = '%[2]s'\" -c 'select pg_reload_conf()'", name, value)
	}
	if s.Number < oldestPostgres {
		fs.add(Fail, areaPostgres, "upgrade it", "version %s: PostgreSQL 15 or later is needed", s.Version)
	}
	if !s.Fsync {
		fs.add(Fail, areaPostgres, set("fsync", "on"), "fsync is off: a host crash can lose or corrupt the ledger")
	}
	if !s.FullPageWrites {
		fs.add(Fail, areaPostgres, set("full_page_writes", "on"), "full_page_writes is off: a host crash can corrupt ledger pages")
	}
	if !s.Autovacuum {
		fs.add(Fail, areaPostgres, set("autovacuum", "on"), "autovacuum is off: dead rows accumulate, and transaction ID wraparound can stop PostgreSQL")
	}
	s.judgeConnection(&fs)
	if least := s.LeastWAL(); s.MaxWAL < least {
		fs.add(Warn, areaPostgres, set("max_wal_size", fmt.Sprintf("%dGB", (least-1)>>30+1)), "max_wal_size %s: a small WAL forces frequent checkpoints and more full-page writes", bytes(s.MaxWAL))
	}
	if s.CheckpointSeconds < leastCheckpoint {
		fs.add(Warn, areaPostgres, set("checkpoint_timeout", "30min"), "checkpoint_timeout %d s: frequent checkpoints cause more full-page writes", s.CheckpointSeconds)
	}
	s.judgeIndexes(&fs)
	if free := s.MaxConnections - s.Reserved - s.Used; free < int64(s.Pool)+1 {
		fs.add(Warn, areaPostgres, "raise max_connections, or lower postgres.pool.max", "%d connections are left of %d, fewer than another process needs (%d)", max(free, 0), s.MaxConnections, s.Pool+1)
	}
	s.judgeStandby(&fs)
	standby := "synchronous standby of " + s.SynchronousNames
	if s.SynchronousNames == "" {
		standby = "no synchronous standby"
	}
	if fs.Count(Fail) == 0 {
		ok := Findings{}.orOK(areaPostgres, "%s; fsync on, synchronous_commit %s, max_wal_size %s, shared_buffers %s for key indexes of %s; %s",
			s.Version, s.SynchronousCommit, bytes(s.MaxWAL), bytes(s.SharedBuffers), bytes(s.KeyIndexes), standby)
		fs = append(ok, fs...)
	}
	return fs
}

// LeastWAL is the max_wal_size to ask for, in bytes. After each checkpoint, a backlog logs nearly
// every page of the key index.
func (s *Server) LeastWAL() int64 { return max(leastWAL, walPerIndexByte*s.LargerKeyIndex) }

// EnoughBuffers is the shared_buffers to ask for, in bytes: whole gigabytes, with room for the key
// indexes to grow.
func (s *Server) EnoughBuffers() int64 { return ((s.KeyIndexes+s.KeyIndexes/4)>>30 + 1) << 30 }

func (s *Server) judgeIndexes(fs *Findings) {
	switch {
	case s.SharedBuffers < s.KeyIndexes:
		fix := fmt.Sprintf("set the parameter shared_buffers to at least %dGB, and restart PostgreSQL", s.EnoughBuffers()>>30)
		if s.Avoidable > 0 {
			fix = "run dedup months ensure daily as the schema owner: with its indexes, numbered documents no longer read " + bytes(s.Avoidable) + " of those"
		}
		fs.add(Warn, areaPostgres, fix, "shared_buffers %s: under windows of up to %d days, a new key reads random pages of key indexes, which have %s",
			bytes(s.SharedBuffers), s.WindowDays, bytes(s.KeyIndexes))
	case s.SharedBuffers < leastSharedBuffers:
		fs.add(Warn, areaPostgres, "set the parameter shared_buffers to a quarter of the machine's memory, and restart PostgreSQL",
			"shared_buffers %s is at most PostgreSQL's default: the key indexes should fit (docs/operator/capacity.md#sizing)", bytes(s.SharedBuffers))
	}
	if s.mergesBloomWrongly() {
		fs.add(Warn, areaPostgres, "upgrade to 15.13, 16.9, 17.5 or later, and see docs/operator/routine-work.md#search-indexes",
			"version %s has a bug in BRIN bloom indexes: a search by payload hash can miss rows of an open month", s.Version)
	}
	if s.SharedPayloadTree {
		fs.add(Warn, areaPostgres, "run dedup months ensure as the schema owner", "every month has the payload B-tree of an older release: it slows registration and enlarges the WAL")
	}
}

// PostgreSQL's releases of 2025-05-08 fixed brin_bloom_union.
func (s *Server) mergesBloomWrongly() bool {
	return slices.ContainsFunc([]string{"150013", "160009", "170005"}, func(fixed string) bool {
		return strings.HasPrefix(s.Number, fixed[:2]) && s.Number < fixed
	})
}

// judgeConnection checks session settings, because a pooler may drop the filter's
// startup parameters.
func (s *Server) judgeConnection(fs *Findings) {
	role := func(setting string) string { return fmt.Sprintf("alter role %s set %s", s.Role, setting) }
	if s.SynchronousCommit == "off" {
		fs.add(Fail, areaPostgres, role("synchronous_commit = on"), "synchronous_commit is off for the filter's connections: a crash of PostgreSQL loses verdicts")
	}
	if s.Isolation != "read committed" {
		fs.add(Fail, areaPostgres, role("default_transaction_isolation = 'read committed'"), "transactions of the filter's connections are %s: the ledger's functions refuse that", s.Isolation)
	}
	if s.JIT == "on" {
		fs.add(Warn, areaPostgres, role("jit = off"), "jit is on for the filter's connections: compiling a plan takes longer than running it")
	}
}

func (s *Server) judgeStandby(fs *Findings) {
	level := Warn
	if s.Required {
		level = Fail // postgres.require_sync_standby: the filter does not start
	}
	const consequence = "a failover may lose the last commits (the filter recovers its own from the outputs; docs/operator/restore-and-fail-over.md#synchronous-standby)"
	switch {
	case s.SynchronousNames == "" || s.SynchronousCommit == "local":
		fs.add(level, areaPostgres, "attach a standby and name it in synchronous_standby_names", "no synchronous standby: %s", consequence)
	case !s.StandbysSeen:
		fs.add(level, areaPostgres, "grant pg_read_all_stats to "+s.Role, "synchronous_standby_names is %q; role %s cannot see whether a standby is attached", s.SynchronousNames, s.Role)
	case s.StandbysAttached == 0:
		fs.add(Fail, areaPostgres, "start one of the standbys that are named", "none of synchronous_standby_names %q is attached: commits wait for it, so the filter is blocked", s.SynchronousNames)
	}
}
