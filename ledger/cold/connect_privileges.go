package cold

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"dedupledger/ledger"
	"dedupledger/migrations"
)

// needs lists the required privileges on tables and table.columns. A test compares it with
// migrations/after.sql.
func needs() (privileges, objects []string) {
	for _, n := range []struct{ privileges, object string }{
		{"select", "dedup_migration"},
		{"select", "dedup_archive"},
		{"select", "dedup_archive_file"},
		{"select", "dedup_archive_owner"},
		{"select insert update", "dedup_ledger"},
		{"select insert update delete", "dedup_sighting"},
		{"select insert update delete", "dedup_pack"},
		{"select", "dedup_packed"},
		{"select", "dedup_event"},
		{"select insert update delete", "dedup_flush"},
		{"select insert update", "dedup_hour"},
		{"select insert update", "dedup_scope"},
		{"select insert update", "dedup_destination"},
		{"select insert update", "dedup_scope_owner"},
		{"select insert update", "dedup_route"},
		{"select insert update", "dedup_position"},
		{"select insert", "dedup_gap"},
		{"update", "dedup_gap.acknowledged_at"},
		{"update", "dedup_gap.action"},
		{"select update", "dedup_watch"},
		{"select update", "dedup_comparison"},
		{"select insert update", "dedup_id_check"},
		{"select insert update delete", "dedup_unsaved"},
		{"select insert update delete", "dedup_saved"},
		{"select insert update", "dedup_saved_topic"},
		{"select", "dedup_meta"},
		{"update", "dedup_meta.fingerprint"},
		{"update", "dedup_meta.rules"},
		{"update", "dedup_meta.rules_at"},
		{"update", "dedup_meta.witness_kafka"},
		{"update", "dedup_meta.witness_api"},
		{"update", "dedup_meta.witness_last_at"},
		{"update", "dedup_meta.witness_last"},
		{"select insert update", "dedup_resend"},
		{"select insert update", "dedup_replay"},
		{"select insert update", "dedup_journal"},
		{"select insert update", "dedup_lease"},
		{"select insert update", "dedup_outdated_cache"},
		{"select insert update", "dedup_decision"},
		{"select insert update delete", "dedup_day"},
		{"select insert delete", "dedup_day_change"},
		{"select insert", "dedup_handled"},
		{"select insert", "dedup_tenant_name"},
		{"select insert update delete", "dedup_sum_day"},
		{"select insert update", "dedup_sum_partner"},
		{"select insert update", "dedup_sum_key"},
		{"select delete", "dedup_sum_change"},
		{"select", "dedup_purged"},
		{"select", "dedup_waiting"},
		{"select insert update", "dedup_caught_up"},
		{"select update", "dedup_secret"},
		{"select insert update delete", "dedup_signed_out"},
	} {
		for p := range strings.FieldsSeq(n.privileges) {
			privileges, objects = append(privileges, p), append(objects, n.object)
		}
	}
	return privileges, objects
}

const privilegesSQL = `
with missing as (
	select 1 as class, ord, upper(p) || ' on ' || o as what
	from unnest($1::text[], $2::text[]) with ordinality as n(p, o, ord)
	where not case when position('.' in o) > 0
		then has_column_privilege('public.' || split_part(o, '.', 1), split_part(o, '.', 2), p)
		else has_table_privilege('public.' || o, p) end
	union all
	select 2, row_number() over (order by p.proname), 'EXECUTE on ' || p.proname
	from pg_proc p
	where p.pronamespace = 'public'::regnamespace and p.proname = any($3::text[]) and not has_function_privilege(p.oid, 'execute')
)
select current_user, current_database(), coalesce((select array_agg(what order by class, ord) from missing), '{}'),
	pg_is_in_recovery(), current_setting('default_transaction_read_only')::boolean,
	(select source from pg_settings where name = 'default_transaction_read_only')`

// roleStatus holds the role's missing privileges and whether it can write.
type roleStatus struct {
	role, database string
	missing        []string
	standby        bool
	readOnly       bool
	source         string // pg_settings.source of readOnly
}

// checkPrivileges returns an error if the role cannot write the ledger.
func (l *Ledger) checkPrivileges(ctx context.Context) error {
	s, err := l.roleStatus(ctx)
	if err != nil {
		return atStart("checking PostgreSQL privileges", err)
	}
	return s.judge()
}

func (l *Ledger) roleStatus(ctx context.Context) (s roleStatus, err error) {
	privileges, objects := needs()
	err = l.pool.QueryRow(ctx, privilegesSQL, privileges, objects, migrations.AppFunctions()).Scan(&s.role, &s.database, &s.missing, &s.standby, &s.readOnly, &s.source)
	return s, err
}

// Denied returns ledger.ErrDenied with the missing privileges and the fix, or nil.
func (l *Ledger) Denied(ctx context.Context) error {
	s, err := l.roleStatus(ctx)
	if err != nil {
		return classify("checking PostgreSQL privileges", err)
	}
	if len(s.missing) == 0 {
		return nil
	}
	return fmt.Errorf("%w: PostgreSQL role %s lacks %s: run `dedup migrate up` as the schema's owner, which grants all that it needs, or grant this again", ledger.ErrDenied, s.role, s.shown())
}

// failed is classify, but names a revoked privilege; the server names only the table.
func (l *Ledger) failed(ctx context.Context, attempt string, err error) error {
	classified := classify(attempt, err)
	if !errors.Is(classified, ledger.ErrDenied) {
		return classified
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), l.config.StatementTimeout)
	defer cancel()
	if named := l.Denied(ctx); errors.Is(named, ledger.ErrDenied) {
		return fmt.Errorf("%s: %w: %w", attempt, named, err)
	}
	return classified
}

const shownPrivileges = 4

// shown formats the missing privileges.
func (s *roleStatus) shown() string {
	shown := strings.Join(s.missing[:min(len(s.missing), shownPrivileges)], ", ")
	if more := len(s.missing) - shownPrivileges; more > 0 {
		shown += fmt.Sprintf(" and %d more", more)
	}
	return shown
}

func (s *roleStatus) judge() error {
	switch {
	case len(s.missing) > 0:
		return fmt.Errorf("%w: PostgreSQL role %s lacks %s: connect as dedup_app, or make that role and run `dedup migrate up` again, as the schema's owner", ledger.ErrSchema, s.role, s.shown())
	case s.standby:
		return fmt.Errorf("%w: PostgreSQL is a read-only standby: name the primary in postgres.url, or all servers with target_session_attrs=read-write; waiting until it is promoted", ledger.ErrUnavailable)
	case s.readOnly:
		return s.judgeReadOnly()
	}
	return nil
}

// judgeReadOnly treats a role, database or URL setting as fatal and a server-wide one as temporary.
func (s *roleStatus) judgeReadOnly() error {
	repair, kind := "", ledger.ErrSchema
	switch s.source {
	case "user":
		repair = fmt.Sprintf("alter role %s reset default_transaction_read_only", s.role)
	case "database":
		repair = fmt.Sprintf("alter database %s reset default_transaction_read_only", s.database)
	case "database user":
		repair = fmt.Sprintf("alter role %s in database %s reset default_transaction_read_only", s.role, s.database)
	case "client":
		repair = "take default_transaction_read_only out of postgres.url"
	default:
		repair, kind = fmt.Sprintf("the server's own setting (%s); waiting until it is off", s.source), ledger.ErrUnavailable
	}
	return fmt.Errorf("%w: PostgreSQL is read-only, default_transaction_read_only is on: %s", kind, repair)
}
