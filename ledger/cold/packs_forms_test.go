package cold_test

import (
	"slices"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"dedupledger/integration/ledgerdb"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

const keptResends = 12

// standingClockSQL makes the functions and the columns' defaults read the time from a table, so that two
// ledgers store the same times. What notices late events keeps the real clock, by which all events are late.
const standingClockSQL = `
update dedup_meta set ledger_id = '11111111-2222-3333-4444-555555555555';
create table test_clock as select now() as at;
create function test_time() returns timestamptz language sql stable security definer as 'select at from public.test_clock';
do $$
declare
    clock constant text := '\m(pg_catalog\.)?(clock_timestamp|now)\(\)';
    statement text;
begin
    for statement in
        select pg_get_functiondef(oid) from pg_proc where proname ~ '^dedup_' and prosrc ~ clock and prosrc !~ 'dedup_sum_change'
        union all
        select format('alter table %I alter %I set default now()', table_name, column_name)
        from information_schema.columns where table_name ~ '^dedup_' and column_default ~ ('^' || clock || '$')
    loop
        execute regexp_replace(statement, clock, 'public.test_time()', 'g');
    end loop;
end $$`

// storedForm is a ledger with a session on each partition of the traffic.
type storedForm struct {
	*bundle
	sessions map[ledger.Partition]*session
}

func newStoredForm(t testing.TB, start time.Time) *storedForm {
	f := &storedForm{bundle: newDatabase(t, template.Copy), sessions: map[ledger.Partition]*session{}}
	f.exec(standingClockSQL)
	f.exec(`update test_clock set at = $1`, start)
	f.l = f.open(cold.Config{KeepPerKey: keptResends})
	for _, p := range trafficPartitions() {
		f.sessions[p] = f.session(p.Topic[0], p.Partition)
	}
	return f
}

// must returns the answer of a call that has to succeed.
func (f *storedForm) must(answer any, err error) any {
	f.Helper()
	require.NoError(f, err)
	return answer
}

func (f *storedForm) lines(sql string) []string {
	f.Helper()
	rows, _ := f.admin.Query(f.Context(), sql) // CollectRows returns the error
	lines, err := pgx.CollectRows(rows, pgx.RowTo[string])
	require.NoError(f, err)
	return lines
}

func (f *storedForm) register(records []ledger.Registration) *ledger.Answer {
	f.Helper()
	chunk := &ledger.Chunk{Ingress: ledger.IngressKafka, Registrations: records}
	for _, p := range trafficPartitions() {
		advance := f.sessions[p].chunk().Advances[0]
		for _, r := range onPartition(p, records) {
			advance.NewD = advance.NewD.Max(r.Origin.Next())
		}
		chunk.Advances = append(chunk.Advances, advance)
	}

	answer, err := f.l.Register(f.Context(), chunk)
	require.NoError(f, err)
	answer.Server = "" // it names the database
	for i, advance := range chunk.Advances {
		f.sessions[advance.Partition].seq = answer.Seqs[i]
		f.sessions[advance.Partition].d = advance.NewD
	}
	return answer
}

// bothForms does everything to a ledger that packs and to one that never does.
type bothForms struct {
	*testing.T
	*resendTraffic
	packed, rows *storedForm

	start   time.Time
	sent    []ledger.Registration
	outputs map[ledger.Origin]ledger.RecoveredOutput
}

func newBothForms(t *testing.T, seed uint64, start time.Time) *bothForms {
	b := &bothForms{
		T: t, resendTraffic: newResendTraffic(seed), start: start,
		packed: newStoredForm(t, start), rows: newStoredForm(t, start),
		outputs: map[ledger.Origin]ledger.RecoveredOutput{},
	}
	b.now = start
	b.rows.exec(ledgerdb.NeverPackSQL)
	return b
}

func (b *bothForms) exec(sql string, args ...any) {
	b.Helper()
	b.packed.exec(sql, args...)
	b.rows.exec(sql, args...)
}

func (b *bothForms) moveClock(to time.Time) {
	b.now = to
	b.exec(`update test_clock set at = $1`, to)
}

// change moves the clock on, and requires that an operation gives the same answer in both forms.
func (b *bothForms) change(name string, do func(f *storedForm) any) any {
	b.Helper()
	b.moveClock(b.now.Add(time.Second))
	want := do(b.rows)
	require.Equal(b, want, do(b.packed), name)
	return want
}

// storedSQL leaves out random IDs and the real time.
const storedSQL = `
select 'row ' || to_jsonb(x)::text from dedup_ledger x
union all select 'event ' || to_jsonb(x)::text from dedup_event x
union all select 'waiting ' || to_jsonb(x)::text from dedup_waiting x
union all select 'hour ' || to_jsonb(x)::text from dedup_hour x
union all select concat_ws(' ', 'handled', scope, hour, kind, sum(count)) from dedup_handled group by scope, hour, kind
union all select 'purged ' || to_jsonb(x)::text from dedup_purged x
union all select 'gap ' || (to_jsonb(x) - 'found_at')::text from dedup_gap x
union all select 'action ' || to_jsonb(x)::text from dedup_action x
union all select 'resend ' || (to_jsonb(x) - 'queued_at')::text from dedup_resend x
union all select 'decision ' || doc::text from dedup_decision where kind = 'reject'`

func (b *bothForms) requireSameContents(after string) {
	b.Helper()
	require.Empty(b, linesOnlyIn(b.rows.lines(storedSQL), b.packed.lines(storedSQL)), "after %s", after)
	require.Equal(b, "0", b.rows.one(`select count(*) from dedup_pack`))
	require.NotEqual(b, "0", b.packed.one(`select count(*) from dedup_pack`), "no pack is left after %s", after)
}

// linesOnlyIn maps each line to how much more often the reference has it.
func linesOnlyIn(reference, other []string) map[string]int {
	surplus := map[string]int{}
	for _, line := range reference {
		surplus[line]++
	}
	for _, line := range other {
		if surplus[line]--; surplus[line] == 0 {
			delete(surplus, line)
		}
	}
	return surplus
}

// requireReached guards against traffic that misses a case.
func (b *bothForms) requireReached(fromWhere string) {
	b.Helper()
	require.Equal(b, "true", b.packed.one(`select exists (select from `+fromWhere+`)`), "the traffic has no case of %s", fromWhere)
}

// send registers new records, and notes their outputs.
func (b *bothForms) send(records []ledger.Registration) {
	b.Helper()
	answer := b.redeliver("a registration", records).(*ledger.Answer)
	b.sent = append(b.sent, records...)
	for i := range records {
		r := &records[i]
		result := &answer.Results[i]
		o := ledger.RecoveredOutput{Verdict: ledger.Invalid, Reason: r.Reason, Origin: r.Origin, TenantFlow: r.TenantFlow, PayloadSHA256: r.PayloadSHA256}
		if len(r.Keys) > 0 {
			o = outputOf(r, &result.Entry)
			o.Verdict, o.Reason = ledger.JudgeResult(r, result)
			o.HashMode = r.HashMode
			o.CanonicalSHA256 = r.CanonicalSHA256
			o.DuplicateNumber = result.DuplicateNumber
		}
		o.Document = r.Document
		o.Bytes = r.Bytes
		o.SourceService = r.SourceService
		o.Observed = r.Observe && o.Verdict != ledger.New
		o.Timestamp = b.now
		b.outputs[r.Origin] = o
	}
}

func (b *bothForms) redeliver(name string, records []ledger.Registration) any {
	b.Helper()
	return b.change(name, func(f *storedForm) any { return f.register(records) })
}

// commit notes that all records have their outputs.
func (b *bothForms) commit() {
	b.exec(`update dedup_position set w_epoch = d_epoch, w_offset = d_offset`)
}

// somePacked draws up to n of the records whose events are packed now and meet a condition.
func (b *bothForms) somePacked(n int, among []ledger.Registration, condition string) []ledger.Registration {
	b.Helper()
	const address = `select origin_topic, origin_partition, origin_offset from `
	rows, _ := b.packed.admin.Query(b.Context(), address+`dedup_event where `+condition+` except `+address+`dedup_sighting`)
	packed := map[ledger.Origin]bool{}
	o := ledger.Origin{Ingress: ledger.IngressKafka}
	_, err := pgx.ForEachRow(rows, []any{(*[16]byte)(&o.Topic), &o.Partition, &o.Offset}, func() error {
		packed[o] = true
		return nil
	})
	require.NoError(b, err)

	records := slices.DeleteFunc(slices.Clone(among), func(r ledger.Registration) bool {
		r.Origin.Epoch = 0
		return !packed[r.Origin]
	})
	require.NotEmpty(b, records, "no event is packed where %s", condition)
	return b.sample(records, n)
}
