package app

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/base/pgtimeout"
	"dedupledger/internal/core/state"
	"dedupledger/internal/program/command/importer"
	"dedupledger/internal/program/command/separate"
	"dedupledger/ledger"
)

const keysOfScopeSQL = `
select key, first_seen_at, expires_at
from dedup_ledger
where scope = $1 and closed_at is null and expires_at > now()`

// $2: the new scopes; $3: the old one.
const separatedSQL = `
insert into dedup_action (actor, kind, scope, place, reason, detail)
select $1, '` + state.KindSeparate + `', s.scope, $3::text, $4, jsonb_build_object('topic', $5::text)
from unnest($2::text[]) s (scope)
where s.scope <> $3 and not exists (
    select from dedup_action a where a.scope = s.scope and a.key is null and a.kind = '` + state.KindSeparate + `' and a.place = $3)`

// Separate runs `dedup topics separate`. order has what the import needs besides its file.
func Separate(ctx context.Context, o *separate.Options, order *importer.Order, log *slog.Logger) (*separate.Report, error) {
	set, err := o.Config.Rules()
	if err != nil {
		return nil, err
	}
	evaluator, err := NewEvaluator(o.Config, set)
	if err != nil {
		return nil, err
	}

	topic := evaluator.Topic(o.Topic)
	o.ScopeOf = func(ctx context.Context, rec *kgo.Record) (string, error) {
		r, err := topic.Registration(ctx, rec, ledger.Origin{})
		return r.TenantFlow, err
	}
	o.Import = func(ctx context.Context, keys io.Reader) (*importer.Report, error) {
		order.In = keys
		return Import(ctx, o.Config, order, log)
	}
	o.LiveKeys = func(ctx context.Context, scope string, visit func(separate.Key) error) error {
		_, err := askLedger(ctx, o.Config, func(ctx context.Context, conn *pgx.Conn) (struct{}, error) {
			return struct{}{}, eachLiveKey(ctx, conn, scope, visit)
		})
		return err
	}
	report, err := separate.Run(ctx, o)
	if report == nil || o.DryRun {
		return report, err
	}
	_, auditErr := askLedger(ctx, o.Config, func(ctx context.Context, conn *pgx.Conn) (pgconn.CommandTag, error) {
		return conn.Exec(ctx, separatedSQL, order.Actor, report.Owners, o.OldScope.String(), order.Reason, o.Topic)
	})
	return report, errors.Join(err, auditErr)
}

func eachLiveKey(ctx context.Context, conn *pgx.Conn, scope string, visit func(separate.Key) error) error {
	return pgx.BeginTxFunc(ctx, conn, pgx.TxOptions{AccessMode: pgx.ReadOnly}, func(tx pgx.Tx) error {
		// The rows are read only as fast as they are imported.
		if _, err := tx.Exec(ctx, pgtimeout.LiftForTransaction+"; set local idle_in_transaction_session_timeout = 0"); err != nil {
			return fmt.Errorf("reading the keys of %s: %w", scope, err)
		}
		var k separate.Key
		rows, _ := tx.Query(ctx, keysOfScopeSQL, scope) // ForEachRow returns the error
		_, err := pgx.ForEachRow(rows, []any{&k.Key, &k.FirstSeen, &k.Expires}, func() error { return visit(k) })
		return err
	})
}
