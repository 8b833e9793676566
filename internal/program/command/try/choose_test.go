package try

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/keys/idcheck"
)

// placed is a field or header of a record, written as for --id, with its value.
type placed struct{ id, value string }

// recordWith returns a record with the fields in their order. A field may be nested once.
func recordWith(places ...placed) *kgo.Record {
	rec := record(0, "", "")
	var members []string
	for _, p := range places {
		name, isHeader := strings.CutPrefix(p.id, "header:")
		parent, child, isNested := strings.Cut(p.id[1:], "/")
		switch {
		case isHeader:
			rec.Headers = append(rec.Headers, kgo.RecordHeader{Key: name, Value: []byte(p.value)})
		case isNested:
			members = append(members, fmt.Sprintf("%q:{%q:%q}", parent, child, p.value))
		default:
			members = append(members, fmt.Sprintf("%q:%q", parent, p.value))
		}
	}
	rec.Value = []byte("{" + strings.Join(members, ",") + "}")
	return rec
}

// withRetries returns 30 events, of which every fifth comes twice. attempt numbers all records.
func withRetries(places func(event, attempt int) []placed) (records []*kgo.Record) {
	for event := range 30 {
		records = append(records, recordWith(places(event, len(records))...))
		if event%5 == 0 {
			records = append(records, recordWith(places(event, len(records))...))
		}
	}
	return records
}

func at(id string, n int) placed { return placed{id, fmt.Sprint(id, n)} }

func suggested(t *testing.T, records []*kgo.Record) *Report {
	t.Helper()
	return judged(t, &Options{Rules: rulesOf(t, ""), Suggest: true}, records...)
}

// refusalOf returns "" if the check accepts the ID.
func refusalOf(t *testing.T, id string, records []*kgo.Record) string {
	t.Helper()
	refusal := judged(t, &Options{Rules: rulesOf(t, id), Entry: &idcheck.Topic{ID: id}}, records...).Check.Refusal
	if refusal == nil {
		return ""
	}
	return refusal.String()
}

func TestAnEntitysIDIsNotAdvised(t *testing.T) {
	t.Parallel()
	records := withRetries(func(event, _ int) []placed {
		return []placed{at("header:x-hook-delivery", event), at("/parcel/id", event/3), at("/step", event%3)}
	})
	r := suggested(t, records)
	require.Equal(t, "header:x-hook-delivery", r.UnreadID)
	require.Regexp(t, `/parcel/id, 24 changed .* /step \(24\).*entity`, text(t, r))
	require.Empty(t, refusalOf(t, r.UnreadID, records))

	require.Regexp(t, `^20 of 36 .*entity.*/step`, refusalOf(t, "/parcel/id", records))

	for _, rec := range records {
		rec.Headers = nil
	}
	require.Empty(t, suggested(t, records).UnreadID)
}

func TestTheSubjectOfAnEventIsNotAdvisedBeforeItRepeats(t *testing.T) {
	t.Parallel()
	r := suggested(t, withRetries(func(event, _ int) []placed { return []placed{{"/type", "insert"}, at("/data/id", event)} }))
	require.Empty(t, r.UnreadID)
	require.Contains(t, r.Undecided, "/data/id")
}

func TestTracingHeadersAreNeverIDs(t *testing.T) {
	t.Parallel()
	for name := range strings.FieldsSeq(`traceparent tracestate baggage b3 x-b3-traceid x-b3-spanid x-b3-parentspanid
		x-datadog-trace-id x-datadog-parent-id uber-trace-id jaeger-debug-id x-amzn-trace-id awstraceheader sentry-trace`) {
		records := withRetries(func(event, attempt int) []placed {
			return []placed{at("header:"+name, attempt), at("/bookingId", event)}
		})
		r := suggested(t, records)
		require.Equal(t, "/bookingId", r.UnreadID, name)
		require.Len(t, r.Suggestions, 1, name)
		require.Contains(t, refusalOf(t, "header:"+name, records), "trace", name)
	}
}

func TestOnlyANameDecidesBetweenARetryAndAnEqualEvent(t *testing.T) {
	t.Parallel()
	for ids, want := range map[[2]string]string{
		{"/event_id", "/delivery_id"}:         "/event_id",
		{"/productId", "header:id"}:           "header:id",
		{"/bookingId", "/delivery_id"}:        "",
		{"/bookingId", "header:x-request-id"}: "",
		{"/event_id", "header:message-id"}:    "",
	} {
		records := withRetries(func(event, attempt int) []placed { return []placed{at(ids[0], event), at(ids[1], attempt)} })
		r := suggested(t, records)
		require.Equal(t, want, r.UnreadID, ids)
		require.Equal(t, want == "", r.Undecided != "", ids)

		said := text(t, r)
		require.Contains(t, said, ids[0]+" would deliver 30", ids)
		require.Contains(t, said, ids[1]+" would deliver 36", ids)
		require.Contains(t, said, "orders/0/0 and orders/0/1", ids)
	}
}

func TestOneCorrectionDoesNotOutweighAnUnmistakableName(t *testing.T) {
	t.Parallel()
	for id, want := range map[string]string{"header:message-id": "header:message-id", "/orderId": ""} {
		sent := func(n, total int) *kgo.Record { return recordWith(at(id, n), at("/total", total)) }
		require.Equal(t, want, suggested(t, []*kgo.Record{sent(1, 5), sent(2, 5), sent(1, 6)}).UnreadID)
	}
}

func TestAnIDIsFoundBesideNaN(t *testing.T) {
	t.Parallel()
	records := []*kgo.Record{
		record(0, "", `{"level":NaN,"id":1}`), record(0, "", `{"level":NaN,"id":1}`),
		record(0, "", `{"level":Infinity,"id":1}`), record(0, "", `{"level":-Infinity,"id":2}`),
	}
	require.Equal(t, "/id", suggested(t, records).UnreadID)
	require.Equal(t, Verdicts{New: 2, Seen: 1, Drift: 1}, judged(t, &Options{Rules: rulesOf(t, "/id")}, records...).Verdicts)
}

// drawnTopic returns the records of a producer, its number of events, and the place of their ID.
func drawnTopic(random *rand.Rand) (records []*kgo.Record, events int, eventID string) {
	oneOf := func(names ...string) string { return names[random.IntN(len(names))] }
	eventID = oneOf("/id", "/eventId", "/message_id", "/meta/event_id", "/bookingRef", "/uuid", "header:idempotency-key", "header:x-hook-delivery", "header:job-no")
	entityID := oneOf("", "/parcel/id", "/orderId", "/customer_no", "header:account-id")
	attemptID := oneOf("", "", "/delivery_id", "/sendId", "/attempt/id", "header:x-request-id", "header:x-relay-id", "header:x-b3-spanid")
	counter := oneOf("", "/tries", "/retryCount")
	sent := oneOf("", "/sentAt", "/published")
	order := random.Perm(6)
	retryShare := []float64{0, 0.05, 0.2, 0.5, 0.7}[random.IntN(5)]

	events = 20 + random.IntN(40)
	perEntity := 2 + random.IntN(3)
	for event := range events {
		for try := 0; try == 0 || random.Float64() < retryShare; try++ {
			all := []placed{
				at(eventID, event), at(entityID, event/perEntity), at("/step", event%perEntity), at(attemptID, len(records)),
				{counter, fmt.Sprint(try)},
				{sent, fmt.Sprintf("2026-01-05T09:00:00.%dZ", len(records))},
			}
			var places []placed
			for _, i := range order {
				if all[i].id != "" {
					places = append(places, all[i])
				}
			}
			records = append(records, recordWith(places...))
		}
	}
	return records, events, eventID
}

func TestAnAdvisedIDDeliversEachDrawnEventOnce(t *testing.T) {
	t.Parallel()
	const topics = 200
	unkeyed := rulesOf(t, "")
	advised := 0
	for seed := range uint64(topics) {
		records, events, eventID := drawnTopic(rand.New(rand.NewPCG(seed, 1)))
		r := judged(t, &Options{Rules: unkeyed, Suggest: true}, records...)
		if r.UnreadID == "" {
			require.NotEmpty(t, r.Undecided, "seed %d", seed)
			continue
		}
		advised++
		require.Equal(t, eventID, r.UnreadID, "seed %d: %s", seed, text(t, r))
		require.Equal(t, events, r.Suggestions[0].Distinct, "seed %d", seed)
	}
	t.Logf("advised %d of %d", advised, topics)
	require.Greater(t, advised, topics/2)
}

func TestACountNamesTheTenantThatGivesIt(t *testing.T) {
	t.Parallel()
	inHeader := withRetries(func(event, attempt int) []placed {
		return []placed{at("header:tenant-id", event%2), at("/bookingId", event/2), at("/delivery_id", attempt)}
	})
	said := text(t, suggested(t, inHeader))
	require.Contains(t, said, "--id /bookingId --tenant header:tenant-id would deliver 30")
	require.Regexp(t, "look like IDs.*--tenant header:tenant-id", said)

	newKeys := withRetries(func(event, attempt int) []placed {
		return []placed{at("/bookingId", event), at("/delivery_id", attempt)}
	})
	for n, rec := range newKeys {
		rec.Key = fmt.Append(nil, n)
	}
	require.Contains(t, text(t, suggested(t, newKeys)), "--id /bookingId --tenant none would deliver 30")
}
