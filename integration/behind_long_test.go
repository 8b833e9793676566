//go:build long

package integration

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestCallsWhilePostgresIsBehindControl: a ledger that does not ask its positions makes
// a caller the first of what is in clean.
func TestCallsWhilePostgresIsBehindControl(t *testing.T) {
	t.Parallel()
	s := newBehind(t)
	s.filter.term(t)
	s.putBack(t, s.pg, s.copied)
	text := ask[string](t, s.bundle, `select pg_get_functiondef('dedup_caller_1'::regproc)`)
	const asks = "cardinality(dedup_behind_1(p_scopes, p_entry)) > 0"
	require.Equal(t, 1, strings.Count(text, asks))
	s.asOwner(t, strings.Replace(text, asks, "false", 1))
	require.Equal(t, map[string]int{"NEW": 6}, s.awaitVerdicts(t))
}

// TestCallsWhileNoFilterLearns: the same with no filter to learn. What the API alone
// feeds goes on, in a batch beside it, too.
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
	s.awaitSQL(t, `select known_by = dedup_server_1() from dedup_position where partition = 1`)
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
func TestCallsWhilePostgresIsBehind(t *testing.T) {
	t.Parallel()
	s := newBehind(t)
	s.putBack(t, s.pg, s.copied)
	require.Equal(t, map[string]int{"SEEN": 6}, s.awaitVerdicts(t))
	require.Equal(t, "NEW", s.ask(t, "acme:both", "another").verdict())
	s.filter.awaitMetric(t, "dedup_learned_records_total", nil, func(v float64) bool { return v >= 6 })
	s.filter.term(t)
	s.api.term(t)
}
