package integration

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/devservices"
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
	s.awaitSQL(t, `select bool_and(w_offset = d_offset) and sum(seq) > 0 from dedup_position`)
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

// TestCallsWhilePostgresIsBehindControl: a ledger that does not ask its positions makes
// a caller the first of what is in clean.
//
//suite:full
func TestCallsWhilePostgresIsBehindControl(t *testing.T) {
	t.Parallel()
	s := newBehind(t)
	s.filter.term(t)
	s.putBack(t, s.pg, s.copied)
	text := ask[string](t, s.bundle, `select pg_get_functiondef('dedup_caller'::regproc)`)
	const asks = "cardinality(dedup_behind(p_scopes, p_entry)) > 0"
	require.Equal(t, 1, strings.Count(text, asks))
	s.asOwner(t, strings.Replace(text, asks, "false", 1))
	require.Equal(t, map[string]int{"NEW": 6}, s.awaitVerdicts(t))
}

// TestCallsWhileNoFilterLearns: the same with no filter to learn. What the API alone
// feeds goes on, in a batch beside it, too.
//
//suite:full
func TestCallsWhileNoFilterLearns(t *testing.T) {
	t.Parallel()
	s := newBehind(t)
	s.filter.term(t)
	s.putBack(t, s.pg, s.copied)
	for _, key := range s.lost {
		a := s.ask(t, "acme:both", key)
		require.Equal(t, "ledger.behind_kafka", a.verdict())
		require.Equal(t, http.StatusServiceUnavailable, a.status)
		require.Equal(t, "1", a.header.Get("Retry-After"))
	}
	s.api.awaitLog(t, `partitions="`+s.raw[0]+"/0 "+s.raw[0]+`/1"`)
	require.Equal(t, "NEW", s.ask(t, "acme:api", "another").verdict())
	require.Equal(t, "ledger.behind_kafka", s.ask(t, "acme:unheard-of", "k").verdict(), "the gate of a scope may be forgotten")
	a, err := s.api.post(t.Context(), checkPath+"/batch", "", map[string]any{"items": []any{
		map[string]any{"scope": "acme:both", "key": s.lost[0], "payloadSha256": shaOne},
		map[string]any{"scope": "acme:api", "key": "in a batch", "payloadSha256": shaOne},
	}})
	require.NoError(t, err)
	text := fmt.Sprint(a.body)
	require.Contains(t, text, "ledger.behind_kafka")
	require.Contains(t, text, "status:NEW")
	s.start(t, 0)
	require.Equal(t, map[string]int{"SEEN": 6}, s.awaitVerdicts(t))
}

// TestCallsWhileAPartitionIsHeld: retention has taken what is to be learned. Until a
// person has said what becomes of it, callers get no verdict.
//
//suite:full
func TestCallsWhileAPartitionIsHeld(t *testing.T) {
	t.Parallel()
	s := newBehind(t)
	s.filter.term(t)
	s.putBack(t, s.pg, s.copied)
	ends, err := s.admin.ListEndOffsets(t.Context(), s.clean[0])
	require.NoError(t, err)
	end, ok := ends.Lookup(s.clean[0], 0)
	require.True(t, ok)
	s.deleteRecords(t, s.clean[0], 0, end.Offset-1)
	f := s.launch(t, 0)
	f.awaitHeld(t, s.raw[0]+"/0", "outputs_gone")
	f.awaitMetric(t, "dedup_learned_records_total", nil, func(v float64) bool { return v >= 3 })
	s.awaitSQL(t, `select held = 'outputs_gone' and held_claim = claim from dedup_position where partition = 0`)
	s.awaitSQL(t, `select known_by = dedup_server() from dedup_position where partition = 1`)
	for _, key := range s.lost {
		require.Equal(t, "ledger.behind_kafka", s.ask(t, "acme:both", key).verdict())
	}
	s.api.awaitLog(t, `partitions="`+s.raw[0]+`/0 (outputs_gone)"`)
	require.Equal(t, "NEW", s.ask(t, "acme:api", "another").verdict())
	s.act(t, 0, "recovers from the remaining outputs", nil, "repair", s.raw[0], "--accept-gap")
	require.Equal(t, map[string]int{"SEEN": 3, "NEW": 3}, s.awaitVerdicts(t), "the one partition's are known, the other's are the gap")
}

// PostgreSQL is restored under an idle filter. API callers wait until the filter has
// recovered the keys that Kafka has committed, so none of those is NEW.
//
//suite:full
func TestCallsWhilePostgresIsBehind(t *testing.T) {
	t.Parallel()
	s := newBehind(t)
	// A save of output end offsets that is still due would reveal the restore too.
	ends, err := s.admin.ListEndOffsets(t.Context(), s.clean[0])
	require.NoError(t, err)
	for partition, end := range ends[s.clean[0]] {
		s.awaitSQL(t, `select (outputs->$1->>partition::text)::bigint = $3 from dedup_position where partition = $2`, s.clean[0], partition, end.Offset)
	}
	s.putBack(t, s.pg, s.copied)
	require.Equal(t, map[string]int{"SEEN": 6}, s.awaitVerdicts(t))
	require.Equal(t, "NEW", s.ask(t, "acme:both", "another").verdict())
	s.filter.awaitMetric(t, "dedup_learned_records_total", nil, func(v float64) bool { return v >= 6 })
	s.filter.term(t)
	s.api.term(t)
}
