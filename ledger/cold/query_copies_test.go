package cold_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// copies returns the offsets that a query finds, two to a page.
func (b *bundle) copies(q ledger.RecordEventsQuery) string {
	b.Helper()
	if q.Tenants == nil {
		q.Tenants = tenants{"*"}
	}
	var offsets []string
	for q.Limit = 2; ; {
		a, err := b.l.RecordEvents(b.Context(), &q)
		require.NoError(b, err)
		for _, x := range a.Items {
			offsets = append(offsets, fmt.Sprint(x.Origin.Offset)+string(x.Forwarded)+map[bool]string{true: "released"}[x.Released])
		}
		if q.Cursor = a.Next; a.Next == "" {
			return strings.Join(offsets, " ")
		}
	}
}

func TestSearchFindsCopies(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	for i, r := range []rec{
		{key: "edi:x/7", payload: "a", aliases: []string{"doc:1"}},
		{key: "edi:x/7", payload: "a"},
		{key: "edi:x/7", payload: "b", onDrift: ledger.DriftPass},
		{key: "edi:x/7", payload: "c", onDrift: ledger.DriftDrop},
		{key: "edi:x/77", payload: "a", aliases: []string{"doc:1"}},
		{payload: "b", reason: "key.missing"},
		{payload: "b", reason: "key.missing", scope: "t2:as2"},
		{payload: "b", reason: "scope.malformed", scope: ledger.UnreadableScope},
	} {
		r.offset = int64(i)
		s.run(r)
	}
	b.exec(`insert into dedup_resend (id, state, doc) values (gen_random_uuid(), 'sent', jsonb_build_object(
		'kind', 'release', 'sha256', encode(sha256('c'), 'hex'), 'raw', '{"topic": "raw-1", "partition": 0, "offset": 3}'::jsonb))`)
	field := &ledger.KeyPattern{Keys: []string{"hdr:7"}, Regexp: regexp.MustCompile(`/7+$`), Contains: "7"}
	for want, q := range map[string]ledger.RecordEventsQuery{
		"7 6 5 2pending":       {PayloadSHA256: sha("b")},
		"5 2pending":           {PayloadSHA256: sha("b"), Tenants: tenants{"t1"}},
		"6":                    {PayloadSHA256: sha("b"), Scope: "t2:namespace", Flow: "as2"},
		"7 6 5":                {PayloadSHA256: sha("b"), Verdict: ledger.Invalid},
		"3released 2pending 1": {Key: "edi:x/7"},
		"4":                    {Prefix: "edi:x/77"},
		"4 3released 2pending": {Pattern: field},
		"":                     {Pattern: field, Tenants: tenants{"t2", "t3"}},
	} {
		require.Equal(t, want, b.copies(q))
	}
	_, err := b.l.RecordEvents(t.Context(), &ledger.RecordEventsQuery{Tenants: tenants{"t1"}, Scope: "t2:as2", PayloadSHA256: sha("b")})
	require.ErrorIs(t, err, ledger.ErrForbidden)
}

func TestAnAliasShowsTheCopiesOfItsOriginal(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.session(1, 0).run(
		rec{offset: 0, key: "edi:7", payload: "a", aliases: []string{"doc:1", "env:1"}},
		rec{offset: 1, key: "edi:7", payload: "a"},
		rec{offset: 2, key: "edi:1", payload: "b", aliases: []string{"doc:1"}},
		rec{offset: 3, key: "edi:8", payload: "a"},
		rec{offset: 4, key: "edi:8", payload: "a"})
	for _, q := range []ledger.RegistrationsQuery{{Key: "doc:1"}, {Prefix: "doc:"}, {Pattern: &ledger.KeyPattern{Regexp: regexp.MustCompile(`:1$`), Contains: "1"}}} {
		q.Tenants = tenants{"t1"}
		found, err := b.l.Registrations(t.Context(), &q)
		require.NoError(t, err)
		require.Equal(t, [2]int64{2, 1}, [2]int64{found.Items[0].RetryCount, found.Items[0].DriftCount})
		require.Equal(t, "1 2", b.copies(ledger.RecordEventsQuery{Key: q.Key, Prefix: q.Prefix, Pattern: q.Pattern, Found: found}))
		require.Empty(t, b.copies(ledger.RecordEventsQuery{Key: q.Key, Prefix: q.Prefix, Pattern: q.Pattern, Found: found, Tenants: tenants{"t2"}}))
	}
}

// A search does not read the many events of other messages.
func TestCopiesAreFoundByIndex(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	s.pass(0, "a1 b1")
	b.exec(`insert into dedup_sighting (seen_at, origin_gate, scope, key, status, payload_sha256, flow)
		select now(), 2, 't1:as2', 'k' || n, 'SEEN', sha256(n::text::bytea), 'as2' from generate_series(1, 5000) n; analyze dedup_sighting`)
	month := b.one(`select min(tableoid::regclass::text) from dedup_sighting`)
	for index, q := range map[string]ledger.RecordEventsQuery{"payload_head|substr": {PayloadSHA256: sha("b")}, "scope_key": {Key: "k"}, "drift|expr": {Prefix: "k"}} {
		q.Tenants = tenants{"t1"}
		plan, err := b.l.ExplainRecordEvents(t.Context(), &q)
		require.NoError(t, err)
		require.Regexp(t, "using "+month+"_("+index+")", plan)
		require.NotRegexp(t, `Seq Scan on dedup_sighting|using `+month+`_seen_at_idx on`, plan)
	}
}

// BenchmarkCopies searches 300,000 events, of which one in twenty is a DRIFT.
func BenchmarkCopies(b *testing.B) {
	bb := setup(b)
	bb.session(1, 0).pass(0, "a1 b1")
	bb.exec(`insert into dedup_sighting (seen_at, origin_gate, scope, key, status, payload_sha256, flow)
		select now(), 2, 't1:as2', 'edi:x/' || n, case n % 20 when 0 then 'DRIFT' else 'SEEN' end, sha256(n::text::bytea), 'as2'
		from generate_series(1, 300000) n; analyze dedup_sighting`)
	for name, q := range map[string]ledger.RecordEventsQuery{
		"hash":  {PayloadSHA256: sha("4720")},
		"key":   {Key: "edi:x/4720"},
		"field": {Pattern: &ledger.KeyPattern{Regexp: regexp.MustCompile(`/4720$`), Contains: "4720"}},
	} {
		b.Run(name, func(b *testing.B) {
			before := bb.cpu()
			for b.Loop() {
				require.Equal(b, "0", bb.copies(q))
			}
			b.ReportMetric(float64((bb.cpu()-before).Milliseconds())/float64(b.N), "server-cpu-ms/op")
		})
	}
}
