package cold

import "context"

// It also bounds both tables. Rows of other processes are skipped if locked, so that two
// processes that return after an outage do not wait for each other.
const noteProcessSQL = `
with noted as (
    insert into dedup_flows (digest) values ($2) on conflict do nothing
), oldest as (
    delete from dedup_flows where digest in (select digest from dedup_flows order by noted_at desc offset 1000)
), gone as (
    delete from dedup_process where name in (
        select name from dedup_process where name <> $1 and seen_at < clock_timestamp() - interval '1 hour'
        for update skip locked)
)
insert into dedup_process (name, flows) values ($1, $2)
on conflict (name) do update set flows = excluded.flows, seen_at = excluded.seen_at`

// NoteProcess records that a process runs, and the digest of its flows and types.
func (l *Ledger) NoteProcess(ctx context.Context, name, flows string) error {
	ctx, cancel := context.WithTimeout(ctx, l.config.StatementTimeout)
	defer cancel()
	if _, err := l.pool.Exec(ctx, noteProcessSQL, name, flows); err != nil {
		return l.failed(ctx, "noting the flows of this process", err)
	}
	return nil
}

// ForgetProcess records that a process has stopped. Its flows stay noted.
func (l *Ledger) ForgetProcess(ctx context.Context, name string) error {
	if _, err := l.pool.Exec(ctx, `delete from dedup_process where name = $1`, name); err != nil {
		return classify("noting the stop of this process", err)
	}
	return nil
}
