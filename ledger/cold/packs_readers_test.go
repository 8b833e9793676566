package cold_test

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/review"
	"dedupledger/internal/core/state"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

func addressOf(r *ledger.Registration) ledger.RecordAddress {
	return ledger.RecordAddress{Topic: fmt.Sprint("raw-", r.Origin.Topic[0]), Partition: r.Origin.Partition, Offset: r.Origin.Offset}
}

// ask requires that a reader gives the same answer in both forms.
func (b *bothForms) ask(name string, read func(f *storedForm) any) {
	b.Helper()
	want := read(b.rows)
	got := read(b.packed)
	b.Run(name, func(t *testing.T) { require.Equal(t, want, got) })
}

// allTime covers the traffic. A default span would end at the real time, which differs between two calls.
func (b *bothForms) allTime() ledger.Span {
	return ledger.Span{Since: b.start, Until: b.now.Add(time.Minute)}
}

func (b *bothForms) last(period time.Duration) ledger.Span {
	return ledger.Span{Since: b.now.Add(-period), Until: b.now}
}

// allPages follows the cursors of a listing. It leaves them out, because they may hold the real time.
func allPages(limit int, read func(ledger.Page) (items any, next string)) (pages []any) {
	for page := (ledger.Page{Limit: limit}); ; {
		items, next := read(page)
		pages = append(pages, items)
		if next == "" {
			return pages
		}
		page.Cursor = next
	}
}

func (b *bothForms) requireSameAnswers() {
	b.requireSameListings()
	b.requireSameReports()
	b.requireSameReplays()
	for _, condition := range []string{ofLiveRows, ofShortRows, "retry_number > 3"} {
		for _, r := range b.somePacked(1, b.sent, condition) {
			b.requireSameCopies(&r)
			b.requireSameEvidence(&r)
		}
	}
}

func (b *bothForms) askForEvents(name string, limit int, q ledger.RecordEventsQuery) {
	q.Span = cmp.Or(q.Span, b.allTime())
	b.ask(name, func(f *storedForm) any {
		return allPages(limit, func(page ledger.Page) (any, string) {
			q.Page = page
			found, err := f.l.RecordEvents(b.Context(), &q)
			require.NoError(b, err, name)
			return found.Items, found.Next
		})
	})
}

func (b *bothForms) requireSameListings() {
	all := tenants{"*"}
	b.askForEvents("all events", 170, ledger.RecordEventsQuery{Tenants: all})
	b.askForEvents("a period", 40, ledger.RecordEventsQuery{Tenants: all, Span: b.last(9 * time.Minute)})
	b.askForEvents("a tenant", 90, ledger.RecordEventsQuery{Tenants: tenants{"acme"}})
	b.askForEvents("two tenants", 150, ledger.RecordEventsQuery{Tenants: tenants{"acme", "beta"}})
	b.askForEvents("a scope", 50, ledger.RecordEventsQuery{Tenants: all, Scope: "beta:timed"})
	b.askForEvents("a flow's resends", 50, ledger.RecordEventsQuery{Tenants: all, Flow: "sftp", Verdict: ledger.Seen})
	b.askForEvents("DRIFTs", 500, ledger.RecordEventsQuery{Tenants: all, Verdict: ledger.Drift})

	aliases, err := b.rows.l.Registrations(b.Context(), &ledger.RegistrationsQuery{Tenants: all, Prefix: "as2:", Span: b.allTime()})
	require.NoError(b, err)
	b.askForEvents("a prefix of aliases", 60, ledger.RecordEventsQuery{Tenants: all, Prefix: "as2:", Found: aliases})

	for name, q := range map[string]review.ItemsQuery{
		"open items":          {Tenants: all},
		"closed items":        {Tenants: tenants{"beta"}, Closed: true},
		"a partner's resends": {Tenants: all, Partner: "P1", Closed: true, Resends: true, Newest: true},
	} {
		q.Span = b.allTime()
		b.ask(name, func(f *storedForm) any {
			return allPages(120, func(page ledger.Page) (any, string) {
				q.Page = page
				found, err := cold.ReviewStore{Ledger: f.l}.Items(b.Context(), &q)
				require.NoError(b, err, name)
				return found.Items, found.Next
			})
		})
	}
	b.ask("names", func(f *storedForm) any { return f.must(cold.ReviewStore{Ledger: f.l}.Names(b.Context(), all)) })
}

// requireSameCopies searches for the copies of a record's message.
func (b *bothForms) requireSameCopies(r *ledger.Registration) {
	key := r.Keys[0]
	all := tenants{"*"}
	own := tenants{ledger.Tenant(key.Scope)}
	b.askForEvents("a key", 5, ledger.RecordEventsQuery{Tenants: own, Scope: key.Scope, Key: key.Key})
	b.askForEvents("a key in all tenants", 9, ledger.RecordEventsQuery{Tenants: all, Key: key.Key})
	b.askForEvents("a pattern", 100, ledger.RecordEventsQuery{Tenants: all, Pattern: &ledger.KeyPattern{Keys: []string{key.Key}}})
	b.askForEvents("a payload", 9, ledger.RecordEventsQuery{Tenants: all, PayloadSHA256: &r.PayloadSHA256})
	b.askForEvents("a tenant's payload", 100, ledger.RecordEventsQuery{Tenants: own, PayloadSHA256: &r.PayloadSHA256})

	for name, q := range map[string]ledger.AtQuery{
		"an address":          {Address: addressOf(r)},
		"an address and keys": {Address: addressOf(r), Keys: r.Keys},
		"a dedup-id":          {DedupID: &ledger.DedupID{ID: r.Origin.ID(), Thorough: true}},
	} {
		q.Tenants = own
		q.Span = b.allTime()
		b.ask(name, func(f *storedForm) any { return f.must(f.l.At(b.Context(), &q)) })
	}
	b.ask("a substitute", func(f *storedForm) any {
		return f.must(cold.ReviewStore{Ledger: f.l}.Substitute(b.Context(), own, new(addressOf(r))))
	})
}

// requireSameEvidence reads the history of a record's key, and the trail of each page.
func (b *bothForms) requireSameEvidence(r *ledger.Registration) {
	whole := ledger.HistoryQuery{Tenants: tenants{"*"}, Scope: r.Keys[0].Scope, Key: r.Keys[0].Key, Span: b.allTime()}
	near := whole
	near.Near.FirstSeenAt = b.outputs[r.Origin].FirstSeenAt
	near.Near.RecordTime = r.RecordTime

	for name, q := range map[string]ledger.HistoryQuery{"a history": whole, "a history near a record": near} {
		b.ask(name, func(f *storedForm) any {
			return allPages(6, func(page ledger.Page) (any, string) {
				q.Page = page
				history, err := f.l.History(b.Context(), &q)
				require.NoError(b, err, name)
				trail := f.must(cold.ReviewStore{Ledger: f.l}.Trail(b.Context(), history.Events))
				return []any{history.Events, history.Nearby, trail}, history.Next
			})
		})
	}
}

func (b *bothForms) requireSameReports() {
	for _, span := range []ledger.Span{b.allTime(), b.last(9 * time.Minute)} {
		for _, who := range []tenants{{"*"}, {"acme"}} {
			b.ask("partners", func(f *storedForm) any {
				q := review.PartnersQuery{Tenants: who, Span: span, By: ledger.ByDay, Threshold: 5}
				return f.must(cold.ReviewStore{Ledger: f.l}.Partners(b.Context(), &q))
			})
			b.ask("loops", func(f *storedForm) any {
				return allPages(20, func(page ledger.Page) (any, string) {
					loops, err := f.l.Loops(b.Context(), &ledger.LoopsQuery{Tenants: who, MinDuplicates: 5, Span: span, Page: page})
					require.NoError(b, err)
					return loops.Items, loops.Next
				})
			})
		}
	}
	b.ask("the largest loops", func(f *storedForm) any {
		q := ledger.LoopsQuery{Tenants: tenants{"*"}, MinDuplicates: keptResends, Largest: true, Span: b.allTime()}
		return f.must(f.l.Loops(b.Context(), &q))
	})
	b.ask("totals", func(f *storedForm) any {
		return f.must(f.l.Totals(b.Context(), &ledger.HoursQuery{Tenants: tenants{"*"}, By: ledger.ByDay, Span: b.allTime()}))
	})
	b.ask("the loop monitor", func(f *storedForm) any { return f.must(f.l.Resent(b.Context(), b.now, 5, nil)) })
}

// requireSameReplays asks what a replay and a skip need to know about the records of each partition.
func (b *bothForms) requireSameReplays() {
	for _, p := range trafficPartitions() {
		records := b.sample(onPartition(p, b.sent), 100)
		b.ask("verdicts", func(f *storedForm) any { return f.verdicts(records, b.start) })
		b.ask("verdicts under other key rules", func(f *storedForm) any { return f.verdicts(withOtherKeys(records), b.start) })
		b.ask("orphans", func(f *storedForm) any {
			orphans, err := f.l.Orphans(b.Context(), p, ledger.Range{To: records[len(records)/3].Origin.Next()})
			for _, o := range orphans { // the copies of one chunk have no order
				slices.SortFunc(o.Copies, func(x, y ledger.Origin) int { return cmp.Compare(fmt.Sprint(x), fmt.Sprint(y)) })
			}
			return f.must(orphans, err)
		})
	}
}

func (f *storedForm) verdicts(records []ledger.Registration, since time.Time) []state.Verdict {
	verdicts, err := cold.ActionStore{Ledger: f.l}.Verdicts(f.Context(), records, since)
	require.NoError(f, err)
	for i := range verdicts {
		if v := &verdicts[i]; v.Key == "" || v.Verdict == 0 { // without a row, its times are those of the query
			v.FirstSeenAt = time.Time{}
			v.ExpiresAt = time.Time{}
		}
	}
	return verdicts
}

func withOtherKeys(records []ledger.Registration) []ledger.Registration {
	records = slices.Clone(records)
	for i := range records {
		records[i].Keys = []ledger.Key{{Scope: records[i].TenantFlow, Key: "other"}}
	}
	return records
}
