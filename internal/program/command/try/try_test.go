package try

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"go.uber.org/goleak"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/config"
	"dedupledger/internal/keys/decode"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/program/command/setup"
	"dedupledger/ledger"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const topic = "orders"

// rulesOf compiles --id and further settings of the flow, written name=value or name=[a,b].
func rulesOf(t testing.TB, key string, more ...string) Rules {
	t.Helper()
	cfg := config.Default()
	entries := []setting.Entry{{Name: "match", Value: setting.Written{Shape: setting.Scalar, Text: "*:*"}}}
	for _, text := range more {
		name, value, _ := strings.Cut(text, "=")
		w := setting.Written{Shape: setting.Scalar, Text: value}
		if strings.HasPrefix(value, "[") {
			w = setting.Written{Shape: setting.List, Items: strings.Split(strings.Trim(value, "[]"), ",")}
		}
		entries = append(entries, setting.Entry{Name: name, Value: w})
	}
	flow, problems := rules.Read("flows[0]", setting.Place{}, entries)
	require.Empty(t, problems)
	cfg.Topics.Scopes = map[string]string{topic: "default:" + topic}
	if key != "" {
		id, err := setup.ParseID([]string{key})
		require.NoError(t, err)
		rule := setup.Rule{Match: "*:*", ID: id, RecordClock: true}
		require.NoError(t, rule.AddTo(cfg))
	}
	cfg.Flows = append([]rules.Rule{flow}, cfg.Flows...)
	return compiled(t, cfg)
}

func compiled(t testing.TB, cfg *config.Config) Rules {
	t.Helper()
	set, err1 := cfg.Rules()
	router, err2 := cfg.Router()
	require.NoError(t, errors.Join(err1, err2))
	e := &decode.Evaluator{Router: router, Keyer: rules.NewKeyer(set), MaxRecord: cfg.Topics.MaxRecordBytes}
	return Rules{NewDecoder: func() Decoder { return e.Topic(topic) }, Decide: e.Decide}
}

func epoch() time.Time { return time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC) }

func record(after time.Duration, key, value string) *kgo.Record {
	return &kgo.Record{Topic: topic, Key: []byte(key), Value: []byte(value), Timestamp: epoch().Add(after)}
}

// judged reports on records without Kafka.
func judged(t *testing.T, o *Options, records ...*kgo.Record) *Report {
	t.Helper()
	for i, rec := range records {
		rec.Offset = int64(i)
	}
	report, err := Records(t.Context(), o, records)
	require.NoError(t, err)
	return report
}

func text(t *testing.T, r *Report) string {
	t.Helper()
	var b strings.Builder
	require.NoError(t, r.Print(&b))
	return b.String()
}

func TestVerdictsReasonsAndDelays(t *testing.T) {
	t.Parallel()
	tombstone := record(0, "a", "")
	tombstone.Value = nil
	r := judged(t, &Options{Rules: rulesOf(t, "/id", "window=1h", "window_clock=ledger")},
		record(time.Minute, "a", `{"id":1}`), record(90*time.Second, "b", `{"id":1}`), tombstone,
		record(2*time.Hour, "a", `{"id":1,"n":2}`), record(0, "a", `{"id":1}`), // older than the original
		record(0, "a", `{"id":2}`), record(0, "a", `{"id":2}`), record(0, "a", `{"no":3}`))
	require.Equal(t, Verdicts{New: 3, Seen: 3, Drift: 1, Invalid: 1}, r.Verdicts)
	require.Contains(t, r.Reasons, Reason{"json.pointer_not_found", "INVALID", 1, "orders/0/7", advice("json.pointer_not_found")})
	require.Equal(t, []Repeated{{"default:orders", "json:1", 3, 1, "orders/0/1"}, {"default:orders", "json:2", 1, 0, "orders/0/6"}}, r.Repeated)
	require.Equal(t, &Delays{Within: []Within{{"1s", 1}, {"1m", 2}, {"6h", 4}}, LongestSeconds: 7200, Window: "6h", PastWindow: 2}, r.Delays)
	require.Contains(t, text(t, r), "window of 6h")
}

func TestNoWindowIsSuggestedBeyondTheLongest(t *testing.T) {
	t.Parallel()
	undated := record(0, "a", "x")
	undated.Timestamp = time.UnixMilli(-1)
	r := judged(t, &Options{Rules: rulesOf(t, "record-key", "window_clock=ledger")}, record(0, "a", "x"), undated, record(rules.MaxWindow, "a", "x"))
	require.Equal(t, &Delays{Within: []Within{}, LongestSeconds: rules.MaxWindow.Seconds(), PastWindow: 1}, r.Delays)
	require.Equal(t, epoch(), r.Oldest)
}

// The chain of ARCHITECTURE §4: a duplicate takes none of its keys.
func TestAliases(t *testing.T) {
	t.Parallel()
	r := judged(t, &Options{Rules: rulesOf(t, "record-key", "aliases=[content]")},
		record(0, "p1", "a1"), record(0, "p2", "a1"), record(0, "p2", "a2"), record(0, "p1", "a2"), record(0, "p1", "a1"))
	require.Equal(t, Verdicts{New: 2, Seen: 3}, r.Verdicts)
	require.Contains(t, r.Reasons, Reason{ledger.ReasonAlias, "SEEN", 2, "orders/0/1", advice(ledger.ReasonAlias)})
	require.Len(t, r.Repeated, 2, "duplicates count on the original's row")
}

func TestOnDrift(t *testing.T) {
	t.Parallel()
	for setting, want := range map[string]map[string]int64{
		"pass": {ledger.ReasonCorrection: 3, ledger.ReasonRepeated: 1},
		"drop": {ledger.ReasonDropped: 4},
	} {
		r := judged(t, &Options{Rules: rulesOf(t, "record-key", "on_drift="+setting)},
			record(0, "a", "1"), record(0, "a", "2"), record(0, "a", "1"), record(0, "a", "3"), record(0, "a", "2"), record(0, "b", "1"), record(0, "b", "2"))
		require.Equal(t, Verdicts{New: 2, Seen: 1, Drift: 4}, r.Verdicts)
		got := map[string]int64{}
		for _, reason := range r.Reasons {
			got[reason.Code] = reason.Records
		}
		require.Equal(t, want, got)
	}
}

func TestMostRepeatedKeysAreExact(t *testing.T) {
	t.Parallel()
	var records []*kgo.Record
	for key := 1; key <= 60; key++ {
		for range key {
			records = append(records, record(0, fmt.Sprint(key), "x"))
		}
	}
	rand.New(rand.NewPCG(1, 2)).Shuffle(len(records), func(i, j int) { records[i], records[j] = records[j], records[i] })
	r := judged(t, &Options{Rules: rulesOf(t, "record-key")}, records...)
	require.Len(t, r.Repeated, maxRepeated)
	for i, top := range r.Repeated {
		require.Equal(t, fmt.Sprint("record_key:", 60-i), top.Key)
		require.EqualValues(t, 59-i, top.Duplicates)
	}
}

func TestComparison(t *testing.T) {
	t.Parallel()
	against := rulesOf(t, "/shop,/id", "window=1h")
	r := judged(t, &Options{Rules: rulesOf(t, "/id"), Against: &against},
		record(0, "", `{"shop":"de","id":1}`), record(0, "", `{"shop":"fr","id":1}`), record(0, "", `{"id":2}`),
		record(time.Minute, "", `{"shop":"de","id":1}`), record(time.Hour, "", `{"shop":"de","id":1}`))
	require.EqualValues(t, 3, r.Against.Changed)
	require.Equal(t, []Transition{{"NEW", "INVALID", 1}, {"SEEN", "NEW", 1}, {"DRIFT", "NEW", 1}}, r.Against.Transitions)
	require.Equal(t, Change{"orders/0/4", Side{Verdict: "SEEN", Key: "json:1"}, Side{Verdict: "NEW", Key: "json:de/1", PastWindow: "1h"}}, r.Against.Changes[2])
	require.Regexp(t, `orders/0/1 +DRIFT json:1 +NEW json:fr/1`, text(t, r))
	require.Regexp(t, `late +0 +1 `, text(t, r))
}

func TestSuggestions(t *testing.T) {
	t.Parallel()
	var records []*kgo.Record
	for i := range 300 {
		n := i / 3 // each order comes three times, with a new time
		rec := record(0, fmt.Sprint("cust-", n%4), fmt.Sprintf(
			`{"order":{"a/b Id":"o-%d"},"customerId":%d,"sentAt":%d,"day":"2026-01-01T00:00:00.%dZ","sum":%[1]d.5,"\u001b[2Jid":%[1]d,"rows":[{"id":%[1]d}]}`, n, n%4, i, i))
		rec.Headers = []kgo.RecordHeader{{Key: "Message-ID", Value: fmt.Append(nil, n)}, {Key: "traceparent", Value: fmt.Append(nil, i)}, {Key: "\x1b-id", Value: fmt.Append(nil, i)}}
		records = append(records, rec)
	}
	r := judged(t, &Options{Rules: rulesOf(t, ""), Suggest: true}, records...)
	require.Equal(t, []Suggestion{{"header:message-id", 300, 100, 200}, {"/order/a~1b Id", 300, 100, 200}}, r.Suggestions)
	require.Contains(t, text(t, r), "--id '/order/a~1b Id'")
	for _, s := range r.Suggestions {
		require.EqualValues(t, s.Distinct, judged(t, &Options{Rules: rulesOf(t, s.Key)}, records...).Verdicts.New, s.Key)
	}
	require.Equal(t, r.Suggestions, judged(t, &Options{Rules: rulesOf(t, "/mistyped")}, records...).Suggestions)

	event := record(0, "k", "binary\x00")
	for name, value := range map[string]string{"ce_specversion": "1.0", "ce_source": "/shop", "ce_id": "7"} {
		event.Headers = append(event.Headers, kgo.RecordHeader{Key: name, Value: []byte(value)})
	}
	require.Equal(t, "cloudevents", judged(t, &Options{Rules: rulesOf(t, "")}, event).Suggestions[0].Key)
	r = judged(t, &Options{Rules: rulesOf(t, "")}, record(0, "a", "1"), record(0, "b", strings.Repeat("[", 1<<20)))
	require.Equal(t, "record-key", r.Suggestions[0].Key)
}

func TestControlCharactersAreNotPrinted(t *testing.T) {
	t.Parallel()
	const hostile = "\x1b[2J\t\r\xff\u202e"
	r := judged(t, &Options{Rules: rulesOf(t, "record-key")}, record(0, hostile, "x"), record(0, hostile, "x"))
	require.Len(t, r.Repeated, 1)
	require.Regexp(t, `^[ -~\n]+$`, text(t, r))
}

// served returns the options for a topic that holds the records. The last is in its last partition.
func served(t *testing.T, records ...*kgo.Record) *Options {
	t.Helper()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1+records[len(records)-1].Partition, topic))
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	o := &Options{Topic: topic, Client: []kgo.Opt{kgo.SeedBrokers(cluster.ListenAddrs()...)}, Rules: rulesOf(t, "record-key")}
	client, err := kgo.NewClient(append(o.Client, kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	require.NoError(t, err)
	defer client.Close()
	require.NoError(t, client.ProduceSync(t.Context(), records...).FirstErr())
	return o
}

func TestLimitsSayWhatWasCovered(t *testing.T) {
	t.Parallel()
	var records []*kgo.Record
	for _, key := range "abaacd" {
		records = append(records, record(0, string(key), "x"))
	}
	o := served(t, records...)
	for _, c := range []struct {
		limit, judged int64
		keys          int
		limited       bool
		err           error
	}{
		{limit: 3, judged: 3, limited: true},
		{limit: 6, judged: 6},
		{keys: 4, judged: 6},
		{keys: 2, judged: 4, err: ErrTooManyKeys},
	} {
		o.Limit, o.MaxKeys = c.limit, c.keys
		r, err := Run(t.Context(), o)
		require.ErrorIs(t, err, c.err)
		require.Equal(t, c.judged, r.Verdicts.New+r.Verdicts.Seen)
		require.Equal(t, []Partition{{To: c.judged, End: 6}}, r.Partitions)
		require.Equal(t, c.limited, r.Limited)
		require.Equal(t, c.err == nil, r.Complete)
	}
}

type failingDecoder struct{ Decoder }

func (failingDecoder) Registration(context.Context, *kgo.Record, ledger.Origin) (ledger.Registration, error) {
	return ledger.Registration{}, context.DeadlineExceeded
}

func TestAnOutageIsNoVerdict(t *testing.T) {
	t.Parallel()
	o := served(t, record(0, "a", "x"))
	o.Rules.NewDecoder = func() Decoder { return failingDecoder{} }
	r, err := Run(t.Context(), o)
	require.ErrorIs(t, err, context.DeadlineExceeded)
	require.Zero(t, r.Verdicts)
	require.Equal(t, []Partition{{End: 1}}, r.Partitions)
}

// BenchmarkJudge judges JSON orders of 250 bytes, a tenth of them resends. With -cpu 1 the time
// per operation is the CPU time per record, without fetching.
func BenchmarkJudge(b *testing.B) {
	const maxRecords = 1 << 18
	records := make([]*kgo.Record, maxRecords)
	for i := range records {
		n := i - i%10/9
		records[i] = record(0, fmt.Sprint(n), fmt.Sprintf(`{"id":"order-%d","customer":"c-%d","total":%d.5,"note":%q}`, n, n%1000, n%500, strings.Repeat("x", 180)))
		records[i].Offset = int64(i)
	}
	for _, key := range []string{"/id", "record-key"} {
		b.Run(strings.TrimPrefix(key, "/"), func(b *testing.B) {
			o := &Options{Rules: rulesOf(b, key)}
			b.ReportAllocs()
			var t *trial
			for done := 0; done < b.N; done += 1024 {
				at := done % maxRecords
				if at == 0 {
					t = newTrial(o)
				}
				require.NoError(b, t.add(b.Context(), records[at:at+min(1024, b.N-done)]))
			}
		})
	}
}
