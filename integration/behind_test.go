package integration

import (
	"context"
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/devservices"
)

// behind is a flow that both gates feed, a filter and a server of the API, on a
// PostgreSQL that is put back.
type behind struct {
	*bundle
	pg     *devservices.Postgres
	filter *filter
	api    *filter
	copied string
	lost   []string // keys of what Kafka has committed and PostgreSQL forgets
}

func newBehind(t *testing.T) *behind {
	t.Helper()
	b, pg := bundleOnOwnPostgres(t, setup{Partitions: 2, Flows: `- {match: "acme:both", entry: both}`})
	s := &behind{bundle: b, pg: pg, filter: b.start(t, 0)}
	s.api = b.serve(t)
	s.send(t, "known", 4)
	require.Equal(t, "NEW", s.api.check(t, "", "acme:api", "k", shaOne).verdict())
	s.copied = b.copyData(t, pg)
	s.lost = s.send(t, "lost", 6)
	return s
}

// send brings messages into clean, over both partitions, and returns their keys.
func (s *behind) send(t *testing.T, name string, n int) (keys []string) {
	t.Helper()
	var messages []message
	for i := range n {
		key := fmt.Sprintf("%s-%d", name, i)
		keys = append(keys, key)
		messages = append(messages, message{
			Key: "acme:both", Partition: int32(i % 2), Value: []byte(key), Headers: []kgo.RecordHeader{{Key: "dedup-key", Value: []byte(key)}},
		})
	}
	s.produce(t, messages...)
	s.awaitOutputs(t)
	s.awaitSQL(t, `select bool_and(w_offset = d_offset) and sum(seq) > 0 from dedup_position`) // the filter has nothing left to write
	return keys
}

// ask asks about a key until PostgreSQL answers.
func (s *behind) ask(t *testing.T, scope, key string) (a answered) {
	t.Helper()
	until(t, "an answer about "+key, func(ctx context.Context) (_ bool, err error) {
		a, err = s.api.post(ctx, checkPath, "", map[string]any{"scope": scope, "key": key, "payloadSha256": hexOf(key)})
		return a.body["code"] != "ledger.unavailable", err
	})
	return a
}

// awaitVerdicts asks about all that was lost until each has a verdict, and returns
// them; until then there is none, but 503.
func (s *behind) awaitVerdicts(t *testing.T) (verdicts map[string]int) {
	t.Helper()
	verdicts = map[string]int{}
	for _, key := range s.lost {
		until(t, "a verdict about "+key, func(ctx context.Context) (bool, error) {
			a, err := s.api.post(ctx, checkPath, "", map[string]any{"scope": "acme:both", "key": key, "payloadSha256": hexOf(key)})
			if err != nil || a.status == http.StatusServiceUnavailable {
				return false, err
			}
			require.Equal(t, http.StatusOK, a.status, a.body)
			verdicts[fmt.Sprint(a.body["status"])]++
			return true, nil
		})
	}
	return verdicts
}
