package cold

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

const activeRulesSQL = `
select coalesce(fingerprint, ''), rules::text, coalesce(rules_at, 'epoch'),
       fingerprint is null and not exists (select from dedup_position) and not exists (select from dedup_scope)
from dedup_meta`

// ActiveRules returns the active key rules.
func (l *Ledger) ActiveRules(ctx context.Context) (ledger.Rules, error) {
	r, err := activeRules(ctx, l.pool)
	if err != nil {
		return r, l.failed(ctx, "reading the active rules", err)
	}
	return r, nil
}

// QueryRules reads the active rules over a connection from Connect.
func QueryRules(ctx context.Context, conn *pgx.Conn) (ledger.Rules, error) {
	r, err := activeRules(ctx, conn)
	if err != nil {
		return r, classify("reading the active rules", err)
	}
	return r, nil
}

func activeRules(ctx context.Context, from Querier) (r ledger.Rules, err error) {
	var text *string
	if err := from.QueryRow(ctx, activeRulesSQL).Scan(&r.Fingerprint, &text, &r.Since, &r.Empty); err != nil {
		return ledger.Rules{}, err
	}
	if r.Since = r.Since.UTC(); text != nil {
		r.Text = []byte(*text)
	}
	return r, nil
}

// The row lock lets only the first writer win. A ledger with positions or scopes is not
// empty, even without stored rules.
const firstRulesSQL = `
update dedup_meta set fingerprint = $1, rules = $2::jsonb, rules_at = clock_timestamp()
where fingerprint is null and ($3 or not exists (select from dedup_position) and not exists (select from dedup_scope))`

// FirstRules activates r if the ledger has no rules and is empty, or if lost asserts that
// r made its keys. It returns the active rules.
func (l *Ledger) FirstRules(ctx context.Context, r ledger.Rules, lost bool) (ledger.Rules, error) {
	if _, err := l.pool.Exec(ctx, firstRulesSQL, r.Fingerprint, string(r.Text), lost); err != nil {
		return ledger.Rules{}, l.failed(ctx, "setting the first rules", err)
	}
	return l.ActiveRules(ctx)
}

// If a command goes silent in its transaction, the timeout frees the locks that filters need.
const beginCommandSQL = `begin isolation level read committed read write; set local idle_in_transaction_session_timeout = '30s'`

const activateRulesSQL = `
update dedup_meta set fingerprint = $2, rules = $3::jsonb, rules_at = clock_timestamp()
where coalesce(fingerprint, '') = $1`

// ActivateRules activates r and audits the change. If the active fingerprint is no longer
// was, it writes nothing and returns ledger.ErrRulesChanged.
func (l *Ledger) ActivateRules(ctx context.Context, a ledger.Action, was string, r ledger.Rules) error {
	detail, err := json.Marshal(a.Detail)
	if err != nil {
		return fmt.Errorf("encoding an audit event: %w", err)
	}
	// Never cancel: the outcome of a cancelled commit is unknown.
	ctx = context.WithoutCancel(ctx)
	err = pgx.BeginTxFunc(ctx, l.pool, pgx.TxOptions{BeginQuery: beginCommandSQL}, func(tx pgx.Tx) error {
		tag, err := tx.Exec(ctx, activateRulesSQL, was, r.Fingerprint, string(r.Text))
		if err != nil {
			return err
		}
		if tag.RowsAffected() != 1 {
			return ledger.ErrRulesChanged
		}
		_, err = tx.Exec(ctx, actionSQL, a.Actor, a.Kind, a.Place, a.Reason, string(detail))
		return err
	})
	if errors.Is(err, ledger.ErrRulesChanged) {
		return err
	}
	if err != nil {
		return l.failed(ctx, "activating rules", err)
	}
	return nil
}

// The months that can hold live rows, oldest first.
const liveMonthsSQL = `
select date_trunc('month', m, 'UTC') from generate_series(
    date_trunc('month', clock_timestamp() - make_interval(secs => (select coalesce(max(max_window), 0) from dedup_scope)), 'UTC'),
    clock_timestamp(), interval '1 month') m`

const liveKeysSQL = `
select d.scope, d.flow, split_part(d.key, ':', 1), count(*) from dedup_ledger d
where d.first_seen_at >= $1 and d.first_seen_at < $1::timestamptz + interval '1 month'
  and d.closed_at is null and d.expires_at > clock_timestamp() and d.alias_of is null
group by 1, 2, 3`

// LiveKeys counts live rows by scanning every month that can hold any, calling say before each.
func (l *Ledger) LiveKeys(ctx context.Context, say func(month time.Time)) ([]ledger.LiveKeys, error) {
	counts := map[ledger.LiveKeys]int64{}
	err := pgx.BeginTxFunc(ctx, l.pool, pgx.TxOptions{AccessMode: pgx.ReadOnly}, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, "set local statement_timeout = 0; set local timezone = 'UTC'"); err != nil {
			return err
		}
		rows, err := tx.Query(ctx, liveMonthsSQL)
		if err != nil {
			return err
		}
		months, err := pgx.CollectRows(rows, pgx.RowTo[time.Time])
		if err != nil {
			return err
		}
		for _, month := range months {
			say(month.UTC())
			rows, err := tx.Query(ctx, liveKeysSQL, month)
			if err != nil {
				return err
			}
			var k ledger.LiveKeys
			var n int64
			if _, err := pgx.ForEachRow(rows, []any{&k.Scope, &k.Flow, &k.Scheme, &n}, func() error {
				counts[k] += n
				return nil
			}); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return nil, classify("counting live keys", err)
	}
	all := make([]ledger.LiveKeys, 0, len(counts))
	for k, n := range counts {
		k.Count = n
		all = append(all, k)
	}
	return all, nil
}
