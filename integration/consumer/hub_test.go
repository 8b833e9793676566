package consumer

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/testbed"
	"dedupledger/internal/dev/hung"
	"dedupledger/internal/dev/rig"
)

var bed testbed.Bed

func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }

// patientAPI keeps the API from taking a busy machine for an outage.
func patientAPI() []string {
	return []string{"DEDUP_HTTP_CALL_TIMEOUT=1m", "DEDUP_HTTP_SEARCH_TIMEOUT=1m"}
}

// runFilter starts a filter that ends with the test at the latest.
func runFilter(t *testing.T, p rig.Program) *rig.Process {
	t.Helper()
	filter, err := p.With(patientAPI()...).Serve(filepath.Join(t.TempDir(), "log"), "run")
	require.NoError(t, err)
	t.Cleanup(func() {
		require.NoError(t, filter.Kill())
		if t.Failed() {
			t.Log(filter.Log())
		}
	})
	return filter
}

// hub is a running filter for a topic of documents and one of rows.
type hub struct {
	id              rig.ID
	documents, rows string
	database        string
	program         rig.Program
}

// startHub takes the settings that the program's manual recommends for Debezium.
func startHub(t *testing.T, program, debezium string, env ...string) hub {
	t.Helper()
	id, ctx := rig.ID(testbed.Name()), context.WithoutCancel(t.Context())
	db, err := bed.CreateDatabase(ctx, string(id))
	require.NoError(t, err)
	h := hub{id: id, documents: id.Raw("edi"), rows: bed.Topic(t, nil), database: db.AppURL}
	admin := kadm.NewClient(bed.Kafka(t))
	t.Cleanup(func() {
		_, err := admin.DeleteTopics(ctx, append(h.outputs(), h.documents)...)
		require.NoError(t, errors.Join(err, db.Drop(ctx)))
	})
	p := rig.Program{Path: program, Config: filepath.Join(t.TempDir(), "dedup.yaml")}.With(env...)
	require.NoError(t, p.Install(t.Context(), rig.Config{
		ID: id, Brokers: bed.KafkaBrokers, Redis: []string{bed.RedisAddr}, Postgres: db.AppURL, Partitions: 2,
		Settings: rig.Settings{
			"topics.scopes": fmt.Sprintf(`{%s: "shop:rows"}`, h.rows), "processor.sessions": "1", "processor.batch_records": "100",
		},
		Flows: fmt.Sprintf(`- {match: %q, aliases: [document]}
			- {match: %q, aliases: [document], on_drift: pass}
			- {match: "shop:rows", %s}`, reviewed, passed, debezium),
	}, db.OwnerURL, h.documents))
	runFilter(t, p)
	h.program = p
	return h
}

func (h hub) outputs() []string {
	return []string{h.id.Clean("edi"), "clean." + h.rows, h.id.Duplicates(), h.id.DeadLetter()}
}

// differences sends what some seeds draw, and judges both consumers.
func (h hub) differences(t *testing.T, first, seeds uint64) []difference {
	t.Helper()
	var documents, rows []story
	for seed := first; seed < first+seeds; seed++ {
		documents, rows = slices.Concat(documents, drawDocuments(seed), drawLifecycles(seed)), append(rows, drawRows(seed)...)
	}
	random := rand.New(rand.NewPCG(first, 3))
	records := slices.Concat(interleave(random, h.documents, documents), interleave(random, h.rows, rows))
	require.NoError(t, bed.Kafka(t).ProduceSync(t.Context(), records...).FirstErr())
	outputs, isOpen := h.await(t, len(records)), h.openItems(t)
	for _, r := range outputs[h.id.DeadLetter()] {
		require.Failf(t, "a drawn record has no key", "%s\n%s", r.Value, r.Headers)
	}
	t.Logf("%d stories in %d records, of which %d were held", len(documents)+len(rows), len(records), len(outputs[h.id.Duplicates()]))
	never := func(*kgo.Record) bool { return false } // nobody reviews a change stream
	return slices.Concat(judge(documents, book, outputs[h.id.Clean("edi")], isOpen), judge(rows, mirror, outputs["clean."+h.rows], never))
}

// interleave mixes a few stories at a time, so that one's records lie in the same batch or in
// several. Each keeps its order.
func interleave(random *rand.Rand, topic string, stories []story) (records []*kgo.Record) {
	for stories = slices.Clone(stories); len(stories) > 0; {
		i := random.IntN(min(len(stories), 10))
		next := stories[i].records[0].Record
		next.Topic, records = topic, append(records, next)
		if stories[i].records = stories[i].records[1:]; len(stories[i].records) == 0 {
			stories = slices.Delete(stories, i, i+1)
		}
	}
	return records
}

// await returns the committed outputs by topic, once there are n.
func (h hub) await(t *testing.T, n int) map[string][]*kgo.Record {
	t.Helper()
	reader := bed.Kafka(t, kgo.ConsumeTopics(h.outputs()...), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxWait(200*time.Millisecond))
	outputs := map[string][]*kgo.Record{}
	for n > 0 {
		ctx, cancel := context.WithTimeout(t.Context(), hung.Limit)
		fetches := reader.PollFetches(ctx)
		cancel()
		require.NoError(t, fetches.Err(), "%d records have no output", n)
		for _, r := range fetches.Records() {
			outputs[r.Topic], n = append(outputs[r.Topic], r), n-1
		}
	}
	return outputs
}

// openItems returns whether a produced document has an open review item.
func (h hub) openItems(t *testing.T) func(*kgo.Record) bool {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), h.database)
	require.NoError(t, err)
	defer conn.Close(t.Context())
	type item struct {
		Partition int32
		Offset    int64
	}
	rows, _ := conn.Query(t.Context(), `select origin_partition, origin_offset from dedup_sighting where state = 'open' and scope like 'hub:%'`)
	open := map[item]bool{}
	var next item
	_, err = pgx.ForEachRow(rows, []any{&next.Partition, &next.Offset}, func() error {
		open[next] = true
		return nil
	})
	require.NoError(t, err)
	return func(r *kgo.Record) bool { return open[item{r.Partition, r.Offset}] }
}
