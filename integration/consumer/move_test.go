package consumer

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/program"
)

// headersOf also has "n", the number that the test gave the record.
func headersOf(r *kgo.Record) map[string]string {
	all := map[string]string{}
	for _, h := range r.Headers {
		all[h.Key] = string(h.Value)
	}
	return all
}

// decisions returns each record's verdict, with the number of its first version.
func decisions(outputs ...map[string][]*kgo.Record) map[string]string {
	var all []map[string]string
	numbers, decided := map[string]string{}, map[string]string{}
	for _, topics := range outputs {
		for _, records := range topics {
			for _, r := range records {
				h := headersOf(r)
				if all = append(all, h); h["dedup-status"] == "NEW" {
					numbers[h["dedup-id"]] = h["n"]
				}
			}
		}
	}
	for _, h := range all {
		decided[h["n"]] = fmt.Sprintf("%s %s %s", h["dedup-status"], h["dedup-reason"], numbers[h["dedup-version-of"]])
	}
	return decided
}

// Each story is cut at a drawn record. The old ledger also gets the rest, to show what it would have said.
//
//suite:full
func TestATenantMovesInTheMiddleOfItsOrders(t *testing.T) {
	t.Parallel()
	for _, preset := range []string{"none", "hub"} {
		t.Run(preset, func(t *testing.T) {
			t.Parallel()
			moveTenant(t, "DEDUP_PRESET="+preset)
		})
	}
}

func moveTenant(t *testing.T, preset string) {
	t.Helper()
	path, err := program.Path()
	require.NoError(t, err)
	from, to := startHub(t, path, "extractors: [debezium]", preset), startHub(t, path, "extractors: [debezium]", preset)
	var stories []story
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		stories = slices.Concat(stories, drawDocuments(seed), drawLifecycles(seed))
	}
	random := rand.New(rand.NewPCG(*firstSeed, 4))
	var early, late, control []*kgo.Record
	for _, s := range stories {
		cut := 1 + random.IntN(len(s.records))
		for i, r := range s.records {
			r.Topic, r.Headers = from.documents, append(slices.Clip(r.Headers), kgo.RecordHeader{Key: "n", Value: []byte(strconv.Itoa(len(early) + len(late)))})
			if i < cut {
				early = append(early, r.Record)
				continue
			}
			control, late = append(control, new(*r.Record)), append(late, r.Record)
			r.Topic = to.documents
		}
	}
	require.NoError(t, bed.Kafka(t).ProduceSync(t.Context(), early...).FirstErr())
	before, openBefore := from.await(t, len(early)), from.openItems(t)

	dir := filepath.Join(t.TempDir(), "export")
	_, err = from.program.Command(t.Context(), "tenant", "export", "hub", "--dir", dir, "--reason", "move")
	require.NoError(t, err)
	said, err := to.program.Command(t.Context(), "import", dir, "--reason", "move")
	require.NoError(t, err)
	for _, r := range early {
		if openBefore(r) {
			require.Contains(t, said, fmt.Sprintf("%s/%d/%d ", r.Topic, r.Partition, r.Offset))
		}
	}

	require.NoError(t, bed.Kafka(t).ProduceSync(t.Context(), slices.Concat(late, control)...).FirstErr())
	after, openAfter := to.await(t, len(late)), to.openItems(t)
	moved := decisions(before, after)
	for n, want := range decisions(from.await(t, len(early)+len(late))) {
		require.Equal(t, want, moved[n], "record %s", n)
	}
	require.Empty(t, judge(stories, book, slices.Concat(before[from.id.Clean("edi")], after[to.id.Clean("edi")]), func(r *kgo.Record) bool {
		return r.Topic == from.documents && openBefore(r) || r.Topic == to.documents && openAfter(r)
	}))
	t.Logf("%d stories, with %d records before the move and %d after it", len(stories), len(early), len(late))
}
