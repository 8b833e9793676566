package try

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/keys/idcheck"
)

func nullValue(key string, headers ...string) *kgo.Record {
	rec := record(0, key, "")
	rec.Value = nil
	for i := 0; i+1 < len(headers); i += 2 {
		rec.Headers = append(rec.Headers, kgo.RecordHeader{Key: headers[i], Value: []byte(headers[i+1])})
	}
	return rec
}

func TestAChangeStreamIsRecognised(t *testing.T) {
	t.Parallel()
	var records []*kgo.Record
	for sent := range 2 { // the connector restarts
		for lsn, door := range []string{"shut", "open", "shut"} {
			records = append(records, record(0, "1", fmt.Sprintf(`{"op":"u","after":{"door":%q},"source":{"lsn":%d},"ts_ms":%d}`, door, lsn+1, sent)))
		}
		records = append(records, record(0, "1", fmt.Sprintf(`{"op":"d","source":{"lsn":9},"ts_ms":%d}`, sent)), nullValue("1"))
	}
	r := judged(t, &Options{Rules: rulesOf(t, ""), Suggest: true}, records...)
	require.Equal(t, []Suggestion{{Key: "debezium", Present: 8, Distinct: 4, Changed: 4}}, r.Suggestions)
	require.Contains(t, text(t, judged(t, &Options{Rules: rulesOf(t, "/source/lsn")}, records...)), "--id debezium")

	r = judged(t, &Options{Rules: rulesOf(t, "debezium")}, records...)
	require.Equal(t, Verdicts{New: 5, Seen: 5}, r.Verdicts)
	require.Empty(t, r.Findings)
}

// A field such as the log position would hold back the rows of a COPY.
func TestChangesWithoutARecordKeyGetNoOtherKey(t *testing.T) {
	t.Parallel()
	var records []*kgo.Record
	for lsn := range 10 {
		records = append(records, record(0, "", fmt.Sprintf(`{"op":"c","after":{"id":%d},"source":{"lsn":%d}}`, lsn, lsn)))
	}
	for _, o := range []*Options{{Rules: rulesOf(t, ""), Suggest: true}, {Rules: rulesOf(t, "/source/lsn")}} {
		r := judged(t, o, records...)
		require.Empty(t, r.Suggestions)
		require.Len(t, r.Findings, 1)
		require.Contains(t, r.Findings[0], "message.key.columns")
	}
	r := judged(t, &Options{Rules: rulesOf(t, "debezium")}, records...)
	require.Contains(t, r.Reasons[0].Advice, "message.key.columns")
	require.Empty(t, r.Findings)
	require.Zero(t, r.Sampled, "the report would advise --id content")
}

func TestFlattenedChangesHaveNoIdentity(t *testing.T) {
	t.Parallel()
	for _, format := range []string{`{"id":%d,"__deleted":"false"}`, `{"schema":{"name":"shop.public.doors.Value"},"payload":{"id":%d}}`} {
		records := []*kgo.Record{record(0, "1", fmt.Sprintf(format, 1)), record(0, "2", fmt.Sprintf(format, 2))}
		r := judged(t, &Options{Rules: rulesOf(t, ""), Suggest: true}, records...)
		require.Empty(t, r.Suggestions)
		require.Contains(t, r.Findings[0], "no identity")
		require.Contains(t, judged(t, &Options{Rules: rulesOf(t, "debezium")}, records...).Reasons[0].Advice, "no identity")
	}
}

func TestAKeyInAHeaderComesBeforeANullValue(t *testing.T) {
	t.Parallel()
	event := func() *kgo.Record {
		return nullValue("k", "ce_specversion", "1.0", "ce_source", "/shop", "ce_id", "7", "dedup-key", "7")
	}
	for key, want := range map[string]Verdicts{
		"cloudevents": {New: 3, Seen: 2}, "header:ce_id": {New: 3, Seen: 2}, "": {New: 3, Seen: 2},
		"record-key": {New: 5}, "/id": {New: 5}, "content": {New: 5},
	} {
		require.Equal(t, want, judged(t, &Options{Rules: rulesOf(t, key)}, event(), event(), event(), nullValue("k"), nullValue("k")).Verdicts, key)
	}
}

func TestRecordsWithoutTheIDAreCounted(t *testing.T) {
	t.Parallel()
	records := func() []*kgo.Record {
		return []*kgo.Record{record(0, "", `{"id":1}`), record(0, "", `{"id":1}`), record(0, "", `{}`), record(0, "", `{}`)}
	}
	r := judged(t, &Options{Rules: rulesOf(t, "/id", "on_missing_key=pass")}, records()...)
	require.Equal(t, Verdicts{New: 3, Seen: 1}, r.Verdicts)
	require.Equal(t, []any{"unkeyed", int64(2)}, []any{r.Reasons[0].Code, r.Reasons[0].Records})
	for id, refused := range map[string]bool{"/id": false, "/Id": true} {
		o := &Options{Rules: rulesOf(t, id, "on_missing_key=pass"), Entry: &idcheck.Topic{ID: id}}
		require.Equal(t, refused, judged(t, o, records()...).Check.Refusal != nil, id)
	}
}
