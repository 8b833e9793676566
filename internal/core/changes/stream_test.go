package changes_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/changes"
	"dedupledger/ledger"
)

// The cases in integration/verdicts cover a log without holes.
func TestWhichDeleteATombstoneFollows(t *testing.T) {
	t.Parallel()
	hash := strings.Repeat("a", 32)
	own, lone := "debezium:x/"+hash, changes.LoneKey(ledger.Origin{})
	for name, c := range map[string]struct {
		mode, account string // of the delete, at offset 0
		tombstones    []int64
		want          string
	}{
		"after a transaction marker":   {changes.HashMode, "a:b", []int64{2}, own},
		"its delete was compacted":     {changes.HashMode, "a:b", []int64{1, 4}, lone},
		"at the end of the reach":      {changes.HashMode, "a:b", []int64{changes.Reach}, own},
		"beyond the reach":             {changes.HashMode, "a:b", []int64{changes.Reach + 1}, lone},
		"another tenant's delete":      {changes.HashMode, "c:b", []int64{1}, lone},
		"a delete under key version 3": {"debezium/1", "a:b", []int64{1}, ledger.ReasonHeldTombstone},
	} {
		s := changes.From(0)
		r := ledger.Registration{TenantFlow: c.account, HashMode: c.mode, Keys: []ledger.Key{{Key: "debezium:d/" + hash}}}
		require.True(t, s.Add(&kgo.Record{Key: []byte("1"), Value: []byte("{}")}, &r))
		for _, offset := range c.tombstones {
			r = ledger.Registration{TenantFlow: "a:b", Keys: []ledger.Key{{Key: lone}}}
			require.True(t, s.Add(&kgo.Record{Key: []byte("1"), Offset: offset}, &r))
		}
		got := r.Reason
		if len(r.Keys) > 0 {
			got = r.Keys[0].Key
		}
		require.Equal(t, c.want, got, name)
	}
}
