package admin

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/ledger"
	"dedupledger/topics"
)

func TestRecordedOutcomeOfAHangingTransaction(t *testing.T) {
	t.Parallel()
	output := func(status string, more ...string) *kgo.Record {
		r := &kgo.Record{Topic: "clean"}
		pairs := append([]string{
			topics.HeaderStatus, status, topics.HeaderOrigin, "raw/3/100", topics.HeaderScope, "acme:as2", topics.HeaderKey, "hdr:1",
			topics.HeaderID, "5f0c2b8e-3f0a-5b53-9c1e-0d7a64c1f2aa", topics.HeaderSHA256, strings.Repeat("ab", 32),
			topics.HeaderFirstSeenAt, "2026-01-01T00:00:00.000000Z", topics.HeaderExpiresAt, "2026-02-01T00:00:00.000000Z",
		}, more...)
		for i := 0; i < len(pairs); i += 2 {
			r.Headers = append(r.Headers, kgo.RecordHeader{Key: pairs[i], Value: []byte(pairs[i+1])})
		}
		_, err := topics.ReadOutput(r)
		require.NoError(t, err)
		return r
	}
	key := kmsg.OffsetCommitKey{Version: 1, Group: "dedup", Topic: "raw", Partition: 3}
	value := kmsg.OffsetCommitValue{Version: 3, Offset: 110}
	commit := &kgo.Record{Topic: offsetsTopic, Key: key.AppendTo(nil), Value: value.AppendTo(nil)}
	at := func(committed, group int64, ours bool) []progress {
		p := progress{group: groupOffset{ours: ours, at: ledger.Position{Offset: group}}}
		p.state.Topic = "raw"
		p.state.Partition.Partition = 3
		p.state.Committed.Offset = committed
		return []progress{p}
	}
	fresh := output("NEW")
	for name, c := range map[string]struct {
		first []*kgo.Record
		known []progress
		want  Decision
	}{
		"the ledger is past the output":       {[]*kgo.Record{fresh}, at(101, 100, true), Committed},
		"only the group's offset is past it":  {[]*kgo.Record{fresh}, at(100, 110, true), Committed},
		"another tool set that offset":        {[]*kgo.Record{fresh}, at(100, 110, false), Aborted},
		"nothing is past it":                  {[]*kgo.Record{fresh, commit}, at(100, 100, true), Aborted},
		"one of two records is proof":         {[]*kgo.Record{commit, fresh}, at(101, 100, true), Committed},
		"the ledger has the hanging offset":   {[]*kgo.Record{commit}, at(110, 100, true), Committed},
		"the offset repeats an earlier one":   {[]*kgo.Record{commit}, at(110, 110, true), Unknown},
		"the offset corrects a foreign reset": {[]*kgo.Record{commit}, at(110, 0, false), Unknown},
		"a release":                           {[]*kgo.Record{output(topics.StatusReleased)}, at(500, 500, true), Unknown},
		"a replay":                            {[]*kgo.Record{output("NEW", topics.HeaderReplayID, "r1")}, at(500, 500, true), Unknown},
		"a recreated topic":                   {[]*kgo.Record{fresh}, append(at(500, 500, true), at(0, 0, true)...), Unknown},
		"no position":                         {[]*kgo.Record{fresh, commit}, nil, Unknown},
	} {
		require.Equal(t, c.want, recordedOutcome(c.first, c.known), name)
	}
}
