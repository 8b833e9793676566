package cold

import (
	"context"
	"slices"

	"github.com/google/uuid"

	"dedupledger/internal/core/state"
	"dedupledger/ledger"
)

// ask runs a query of one row within the statement timeout.
func (l *Ledger) ask(ctx context.Context, attempt string, dst any, sql string, args ...any) error {
	ctx, cancel := context.WithTimeout(ctx, l.config.StatementTimeout)
	defer cancel()
	if err := l.pool.QueryRow(ctx, sql, args...).Scan(dst); err != nil {
		return l.failed(ctx, attempt, err)
	}
	return nil
}

// DecisionOffset returns the offset of the operator topic before which all decisions are stored.
func (s ActionStore) DecisionOffset(ctx context.Context, topic uuid.UUID) (offset int64, err error) {
	err = s.ask(ctx, "reading the offset of decisions", &offset,
		`select coalesce(max(decision_offset), 0) from dedup_journal where topic_id = $1::text::uuid`, topic.String())
	return offset, err
}

// RepeatDecisions repeats the decisions that PostgreSQL lacks and returns their number,
// or -1 if the stored offset is not d.From.
func (s ActionStore) RepeatDecisions(ctx context.Context, d *state.Decisions) (n int, err error) {
	err = s.run(ctx, "repeating decisions", `select coalesce(dedup_decisions($1::jsonb), -1)`, d, &n)
	return n, err
}

// The offset guards against a restore since the receipts were read: the rules may then be another file's.
const firstRulesDecisionSQL = `
insert into dedup_decision (id, kind, doc)
select (receipt->>'id')::uuid, 'config.activate', receipt
from dedup_meta m,
     jsonb_populate_record(null::dedup_action, jsonb_build_object(
         'kind', 'config.activate', 'at', m.rules_at, 'place', m.fingerprint, 'actor', 'dedup run', 'reason', 'the first start')) a,
     dedup_decision_of(a) receipt
where m.rules is not null and m.rules_at is not null
  and not exists (select from dedup_decision where kind = 'config.activate')
  and ($1::jsonb->>'offset')::bigint = (
      select coalesce(max(decision_offset), 0) from dedup_journal where topic_id = ($1::jsonb->>'topic')::uuid)
on conflict do nothing`

// ProtectFirstRules stores the rules of the first start as a decision, unless the ledger has an activation.
// The caller has repeated all receipts of the operator topic, which ended at offset.
func (s ActionStore) ProtectFirstRules(ctx context.Context, topic uuid.UUID, offset int64) error {
	return s.run(ctx, "storing the first rules as a decision", firstRulesDecisionSQL, map[string]any{"topic": topic, "offset": offset})
}

// RepeatHolds sets the legal holds again that RepeatDecisions has found lost. The caller has repeated
// all receipts, because a later one may lift a hold.
func (s ActionStore) RepeatHolds(ctx context.Context) error {
	var done bool
	return s.ask(ctx, "repeating legal holds", &done, `select true from dedup_repeat_holds()`)
}

// ContinueErasure does one step of a repeated erasure and returns the table, or "" if none is left.
func (s ActionStore) ContinueErasure(ctx context.Context) (table string, err error) {
	err = s.ask(ctx, "repeating an erasure", &table, `select coalesce(dedup_erase(), '')`)
	return table, err
}

const unwrittenSQL = `
select coalesce(jsonb_agg(d), '[]') from (
    select id, kind, doc as receipt from dedup_decision
    where written_to = '' or $1 <> '' and (written_to < $1 or written_to > $1) order by doc->>'at' limit 500) d`

// UnwrittenDecisions returns the oldest decisions whose receipt is not in the given place,
// or for "" in none.
func (s ActionStore) UnwrittenDecisions(ctx context.Context, to string) (all []state.UnwrittenDecision, err error) {
	err = s.ask(ctx, "reading decisions without a receipt", &all, unwrittenSQL, to)
	return all, err
}

// An erasure may have withdrawn a receipt since it was read. That row stays unwritten.
const markWrittenSQL = `
update dedup_decision d set written_to = $1::jsonb->>'to'
from jsonb_to_recordset($1::jsonb->'decisions') x(id uuid, receipt jsonb)
where d.id = x.id and (d.doc is null) = (x.receipt is null)`

// MarkWritten notes where receipts were written.
func (s ActionStore) MarkWritten(ctx context.Context, to string, written []state.UnwrittenDecision) error {
	return s.run(ctx, "marking receipts as written", markWrittenSQL, map[string]any{"to": to, "decisions": written})
}

// FilteredBy reports whether a filter of the group, or for "" of any, has verified a position
// on this server. That is never so on a copy of the database.
func (s ActionStore) FilteredBy(ctx context.Context, group string) (filtered bool, err error) {
	err = s.ask(ctx, "reading positions", &filtered,
		`select exists (select from dedup_position where known_by = (select dedup_server()) and $1 in ('', group_name))`, group)
	return filtered, err
}

// HeldErasures returns the tenants whose repeated erasure waits for a legal hold.
func (s ActionStore) HeldErasures(ctx context.Context) (tenants []string, err error) {
	err = s.ask(ctx, "reading erasures", &tenants,
		`select coalesce(jsonb_agg(distinct doc->>'place'), '[]') from dedup_decision where erase_table is not null and dedup_held(doc->>'place')`)
	return tenants, err
}

// With $1, an erasure does not count while a hold keeps its repetition from starting.
const erasuresSQL = `
select coalesce(jsonb_object_agg(tenant, at), '{}') from (
    select doc->>'place' tenant, max(doc->>'at') at from dedup_decision
    where kind = 'tenant.erase' and doc is not null and not ($1 and erase_table is not distinct from '' and dedup_held(doc->>'place')) group by 1) e`

// Erasures returns the erased tenants.
func (s ActionStore) Erasures(ctx context.Context) (erased state.Erasures, err error) {
	err = s.ask(ctx, "reading erasures", &erased, erasuresSQL, false)
	return erased, err
}

// withoutErased drops the outputs from before their tenant's erasure, which Kafka keeps
// until its retention ends. A held tenant keeps them: its erasure may be taken back.
func (l *Ledger) withoutErased(ctx context.Context, outputs []ledger.RecoveredOutput) ([]ledger.RecoveredOutput, error) {
	if len(outputs) == 0 {
		return nil, nil
	}
	var erased state.Erasures
	err := l.ask(ctx, "reading erasures", &erased, erasuresSQL, true)
	if err != nil || len(erased) == 0 {
		return outputs, err
	}
	return slices.DeleteFunc(slices.Clone(outputs), func(o ledger.RecoveredOutput) bool {
		return erased.Cover(o.TenantFlow, o.FirstSeenAt, o.Timestamp)
	}), nil
}
