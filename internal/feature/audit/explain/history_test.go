package explain

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

func day(n int) time.Time { return time.Date(2026, 11, n, 12, 0, 0, 0, time.UTC) }

func kafka(offset int64) ledger.Origin {
	return ledger.Origin{Ingress: ledger.IngressKafka, Partition: 3, Offset: offset}
}

// row was registered on a day of November, for ten days.
func row(n int, change func(*ledger.Found)) ledger.Event {
	f := ledger.Found{
		Scope: "acme:edifact", Key: "k", Origin: kafka(int64(n)), PayloadSHA256: [32]byte{0x9f, 0x2c}, HashMode: ledger.HashRaw,
		FirstSeenAt: day(n), ExpiresAt: day(n + 10),
		Flow: "edifact", Topic: "raw-ingest.as2",
	}
	if change != nil {
		change(&f)
	}
	return ledger.Event{At: f.FirstSeenAt, Row: &f}
}

func sighting(n int, verdict ledger.Verdict, payload byte, change func(*ledger.RecordEvent)) ledger.Event {
	x := ledger.RecordEvent{
		SeenAt: day(n), Scope: "acme:edifact", Key: "k", Verdict: verdict, PayloadSHA256: [32]byte{payload, 0x2c}, Origin: kafka(int64(n)),
		Topic: "raw-ingest.as2", RowKey: "k", RowFirstSeenAt: day(1),
	}
	if change != nil {
		change(&x)
	}
	return ledger.Event{At: x.SeenAt, Record: &x}
}

func withdrawn(f *ledger.Found) { f.ClosedAt, f.ClosedBy = day(3), "withdrawn" }

// TestHistory: on the 5th, or on the 20th where a case says so.
func TestHistory(t *testing.T) {
	t.Parallel()
	const first = "Delivered, NEW: the ledger has no registration of this key in acme:edifact before it; raw-ingest.as2/3/1 registered it at 2026-11-01T12:00:00.000Z; its window of 10d (dedup.yaml:93) "
	const open = first + "ends at 2026-11-11T12:00:00.000Z."
	const repeats = "The next copy is compared with raw-ingest.as2/3/1, until the window ends at 2026-11-11T12:00:00.000Z: SEEN with the same payload, DRIFT with another."
	const closing = "Closed by withdrawn at 2026-11-03T12:00:00.000Z: the window of raw-ingest.as2/3/1 ended early, and the first copy after that is NEW."
	const seen = "Resend, SEEN: raw-ingest.as2/3/2 is a duplicate of raw-ingest.as2/3/1 of 2026-11-01T12:00:00.000Z, same payload 9f2c0000…."
	for _, c := range []struct {
		name   string
		now    time.Time
		events []ledger.Event
		next   string
		want   []string
	}{
		{"new", day(5), []ledger.Event{row(1, nil)}, repeats, []string{open}},
		{"seen", day(5), []ledger.Event{row(1, func(f *ledger.Found) { f.RetryCount, f.DriftCount = 3, 1 }), sighting(2, ledger.Seen, 0x9f, nil)}, repeats, []string{
			first + "ends at 2026-11-11T12:00:00.000Z; later copies so far: 3, of which DRIFT: 1.", seen,
		}},
		{"seen by a canonical hash", day(5), []ledger.Event{row(1, nil), sighting(2, ledger.Seen, 0x41, nil)}, repeats, []string{
			open, "Resend, SEEN: raw-ingest.as2/3/2 is a duplicate of raw-ingest.as2/3/1 of 2026-11-01T12:00:00.000Z, payload 412c0000… counts as 9f2c0000… of the first (hash raw).",
		}},
		{"drift", day(5), []ledger.Event{row(1, nil), sighting(2, ledger.Drift, 0x41, func(x *ledger.RecordEvent) {
			x.State = "dismissed"
			x.Action = 17
		})}, repeats, []string{
			open, "Review, DRIFT: raw-ingest.as2/3/2 is a duplicate of raw-ingest.as2/3/1 of 2026-11-01T12:00:00.000Z, same key, payload 412c0000… differs from 9f2c0000… of the first. A reviewer dismissed it, so it was not passed on.",
		}},
		{"the row is not among it", day(5), []ledger.Event{sighting(2, ledger.Drift, 0x41, func(x *ledger.RecordEvent) {
			x.RowKey = "p"
			x.Matched = "k"
		})}, "The next copy is NEW: no copy was accepted under this key.", []string{
			"Review, DRIFT: raw-ingest.as2/3/2 is a duplicate of the message registered under p at 2026-11-01T12:00:00.000Z; its payload is 412c0000…; found by the key k. An earlier copy with the same content went to review, and that decision covers this one.",
		}},
		{"invalid", day(5), []ledger.Event{sighting(2, ledger.Invalid, 0, func(x *ledger.RecordEvent) {
			x.Reason = "edifact.no_unz"
			x.State = "open"
		})}, "The next copy is NEW: no copy was accepted under this key.", []string{
			"Unreadable, INVALID edifact.no_unz: raw-ingest.as2/3/2 was not accepted. It awaits a decision.",
		}},
		{"closed", day(5), []ledger.Event{row(1, withdrawn), sighting(2, ledger.Seen, 0x9f, nil)}, "The next copy is NEW: the window was closed by withdrawn at 2026-11-03T12:00:00.000Z.", []string{
			first + "would have ended at 2026-11-11T12:00:00.000Z.", seen, closing,
		}},
		{"closed, and again", day(5), []ledger.Event{row(1, withdrawn), row(4, nil)}, "The next copy is compared with raw-ingest.as2/3/4, until the window ends at 2026-11-14T12:00:00.000Z: SEEN with the same payload, DRIFT with another.", []string{
			first + "would have ended at 2026-11-11T12:00:00.000Z.", closing,
			"Delivered, NEW: the previous registration in acme:edifact was closed by withdrawn at 2026-11-03T12:00:00.000Z; raw-ingest.as2/3/4 registered it at 2026-11-04T12:00:00.000Z; its window of 10d (dedup.yaml:93) ends at 2026-11-14T12:00:00.000Z.",
		}},
		{"expired", day(20), []ledger.Event{row(1, nil)}, "The next copy is NEW: the window ended at 2026-11-11T12:00:00.000Z.", []string{first + "ended at 2026-11-11T12:00:00.000Z."}},
		{"an orphan", day(5), []ledger.Event{row(1, func(f *ledger.Found) { f.Forwarded = ledger.ForwardedNever })}, "The next copy is NEW: the record registered at 2026-11-01T12:00:00.000Z will never reach the clean topic.", []string{open[len("Delivered, "):]}},
		{"an act", day(5), []ledger.Event{{At: day(1), Audit: &ledger.AuditEvent{Actor: "maria", Kind: "dismiss", Target: "raw/0/1", Reason: "why"}}}, "The next copy is NEW: no copy was accepted under this key.", []string{
			"maria ran dismiss at raw/0/1: why",
		}},
		{"a failed action", day(5), []ledger.Event{{At: day(1), Audit: &ledger.AuditEvent{Actor: "maria", Kind: "reopen", Reason: "why", Detail: []byte(`{"outcome":"failed"}`)}}}, "The next copy is NEW: no copy was accepted under this key.", []string{
			"maria failed to run reopen: why",
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			var words []string
			for _, s := range History(c.events, c.now, func(*ledger.Found) string { return "dedup.yaml:93" }) {
				words = append(words, strings.TrimSuffix(s.Words, " Its timestamp is unknown."))
			}
			require.Equal(t, c.want, words)
			require.Equal(t, c.next, Next(c.events, c.now))
		})
	}
}

// A second NEW of durability: fast ends no window.
func TestDoubled(t *testing.T) {
	t.Parallel()
	events := []ledger.Event{row(1, nil), row(2, func(f *ledger.Found) { f.ClosedAt, f.ClosedBy = day(2), ledger.ClosedDoubled })}
	results := History(events, day(3), func(*ledger.Found) string { return "" })
	require.Len(t, results, 2)
	require.Contains(t, results[1].Words, "NEW a second time: Redis did not know the key")
	require.Equal(t, Next(events[:1], day(3)), Next(events, day(3)))
}

func TestHistoryNamesTimestampAndOutcome(t *testing.T) {
	t.Parallel()
	row := &ledger.Found{Origin: kafka(1)}
	passed := &ledger.RecordEvent{Origin: kafka(2), Verdict: ledger.Drift, Reason: ledger.ReasonCorrection, RecordTime: day(2)}
	all := History([]ledger.Event{{At: day(1), Row: row}, {At: day(3), Record: passed}}, day(5), func(*ledger.Found) string { return "" })
	require.Contains(t, all[0].Words, "timestamp is unknown")
	require.Regexp(t, "^New version.*timestamp is 2026-11-02", all[1].Words)
}

func TestNextMentionsAChangeBackAfterACorrection(t *testing.T) {
	t.Parallel()
	corrected := sighting(2, ledger.Drift, 1, func(x *ledger.RecordEvent) { x.Reason = "correction" })
	require.Contains(t, Next([]ledger.Event{row(1, nil), corrected}, day(5)), "change back")
	require.NotContains(t, Next([]ledger.Event{row(1, nil), sighting(2, ledger.Drift, 1, nil)}, day(5)), "change back")
}
