package verdicts

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/config"
	"dedupledger/internal/core/review"
	"dedupledger/internal/keys/decode"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// uploads is a tenant that gets CSV files of 2 KB from the watcher.
type uploads struct {
	decoder *decode.Evaluator
	advance ledger.Advance
	offset  int64
	last    ledger.Registration
	spent   time.Duration // on keys and in PostgreSQL
}

func newUploads(b *testing.B, extractors ...string) *uploads {
	b.Helper()
	topic := ledger.TopicID(uuid.New())
	cfg, _, err := config.Load("", []string{"DEDUP_PRESET=hub"}, "topics.raw")
	require.NoError(b, err)
	cfg.Topics.Scopes = map[string]string{rawTopic: topic.String() + ":sftp"}
	if len(extractors) > 0 {
		cfg.Flows = []rules.Rule{{
			Match:      rules.Setting[string]{Value: "*:*", Set: true},
			Extractors: rules.Setting[[]string]{Value: extractors, Set: true},
		}}
	}
	set, err := cfg.Rules()
	require.NoError(b, err)
	router, err := cfg.Router()
	require.NoError(b, err)

	u := &uploads{
		decoder: &decode.Evaluator{Router: router, Keyer: rules.NewKeyer(set), MaxRecord: cfg.Topics.MaxRecordBytes},
		advance: ledger.Advance{Partition: ledger.Partition{Topic: topic}, Token: ledger.NewFencingToken()},
	}
	position := ledger.PositionKey{Partition: u.advance.Partition, Topic: topic.String(), Group: "dedup"}
	_, err = postgres.OpenPosition(b.Context(), position, u.advance.Token, ledger.Position{}, nil)
	require.NoError(b, err)
	return u
}

// register decodes and registers one chunk of 1,000 files.
func (u *uploads) register(b *testing.B, equal bool) {
	b.Helper()
	records := make([]*kgo.Record, 1000)
	for i := range records {
		value := []byte(strings.Repeat("4000862141404;12;PCE\n", 100))
		if !equal {
			value = fmt.Append(value, u.offset+int64(i))
		}
		records[i] = &kgo.Record{Topic: rawTopic, Value: value, Headers: []kgo.RecordHeader{{Key: "dedup-transfer-id", Value: []byte(rand.Text())}}}
		records[i].Headers = append(records[i].Headers, kgo.RecordHeader{Key: "dedup-sender", Value: []byte("north")})
	}

	began := time.Now()
	chunk := &ledger.Chunk{Ingress: ledger.IngressKafka}
	decoder := u.decoder.Topic(rawTopic)
	for _, rec := range records {
		origin := ledger.Origin{Ingress: ledger.IngressKafka, Topic: u.advance.Partition.Topic, Offset: u.offset}
		reg, err := decoder.Registration(b.Context(), rec, origin)
		require.NoError(b, err)
		chunk.Registrations = append(chunk.Registrations, reg)
		u.advance.NewD = origin.Next()
		u.offset++
		u.last = reg
	}
	chunk.Advances = []ledger.Advance{u.advance}
	_, err := postgres.Register(b.Context(), chunk)
	require.NoError(b, err)
	u.spent += time.Since(began)
}

// answer decides about the tenant's feed or its last content, after some files that do not count.
func (u *uploads) answer(b *testing.B, answer string, thisContent bool) {
	b.Helper()
	u.register(b, thisContent)
	u.spent = 0

	a := &review.Answer{Feed: u.last.Document.Feed, Scope: u.last.TenantFlow, Answer: answer, Actor: "clerk", Reason: "asked"}
	if thisContent {
		a.Contents = hex.EncodeToString(u.last.CanonicalSHA256[:])
	}
	require.NoError(b, cold.FeedStore{Ledger: postgres}.Answer(b.Context(), a, ""))
}

// BenchmarkUnknownFiles leaves out Kafka and Redis, which cost the same either way.
func BenchmarkUnknownFiles(b *testing.B) {
	b.Run("against the extractor content", func(b *testing.B) {
		unknown, content := newUploads(b), newUploads(b, "content")
		for b.Loop() {
			unknown.register(b, false)
			content.register(b, false)
		}
		b.ReportMetric(unknown.spent.Seconds()/content.spent.Seconds(), "ratio")
	})

	for _, name := range []string{review.NoAnswer, client.AnswerCounts, client.AnswerRepeats, client.AnswerRepeats + " for one content"} {
		answer, thisContent := strings.CutSuffix(name, " for one content")
		b.Run("ten times the equal copies, answer "+name, func(b *testing.B) {
			var few, many time.Duration
			for b.Loop() {
				loop := newUploads(b)
				loop.answer(b, answer, thisContent)
				for n := range 10 {
					if loop.register(b, true); n == 0 {
						few += loop.spent
					}
				}
				many += loop.spent
			}
			b.ReportMetric(many.Seconds()/few.Seconds(), "ratio")
		})
	}
}
