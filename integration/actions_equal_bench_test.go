package integration

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/base/wait"
	"dedupledger/internal/dev/rig"
)

// BenchmarkEqualItems filters b.N retries with a new time, and then closes their items by an activation:
// -benchtime 50000x. The retries come in another order than their originals. It counts the CPU of the filter
// and of PostgreSQL, which must be native, and fails if closing takes over 50 times that of filtering.
func BenchmarkEqualItems(b *testing.B) {
	for b.Loop() { // it only sets b.N
	}
	h := startRetryHub(b)

	originals := h.measure(func() { h.send(b.N, 1) })
	filtering := h.measure(func() { h.send(b.N, 2) })

	text, err := os.ReadFile(h.dedup.Config)
	require.NoError(b, err)
	require.NoError(b, os.WriteFile(h.dedup.Config, []byte(strings.Replace(string(text), ignoresNothing, ignoresTime, 1)), 0o600))
	closing := h.measure(func() {
		_, err := h.dedup.Command(b.Context(), "config", "activate")
		require.NoError(b, err)
		h.await(`select not exists (select from dedup_comparison)`)
	})
	h.await(fmt.Sprintf(`select count(*) = %d from dedup_action where kind = 'close'`, b.N))

	perItem := func(d time.Duration) float64 { return float64(d.Microseconds()) / float64(b.N) }
	ratio := float64(closing.filter+closing.postgres) / float64(filtering.filter+filtering.postgres)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(perItem(originals.filter+originals.postgres), "original-µs/record")
	b.ReportMetric(perItem(filtering.filter+filtering.postgres), "filtering-µs/item")
	b.ReportMetric(perItem(closing.filter), "closing-filter-µs/item")
	b.ReportMetric(perItem(closing.postgres), "closing-postgres-µs/item")
	b.ReportMetric(ratio, "closing/filtering")
	b.ReportMetric(closing.took.Seconds(), "closing-s")
	b.ReportMetric(float64(filtering.peak>>20), "peak-MB-before")
	b.ReportMetric(float64(closing.peak>>20), "peak-MB-after")
	require.LessOrEqual(b, ratio, 50.0)
}

// retryHub is a running filter with one flow of JSON orders.
type retryHub struct {
	b      *testing.B
	dedup  rig.Program
	filter *rig.Process
	kafka  *kgo.Client
	db     *pgx.Conn
	raw    string
	sent   int
}

const retryPartitions = 4

func startRetryHub(b *testing.B) *retryHub {
	b.Helper()
	ctx := context.WithoutCancel(b.Context())
	id := rig.ID(uuid.NewString()[:8])
	h := &retryHub{b: b, raw: id.Raw("orders")}

	database, err := shared.template.Copy(ctx, "retries_"+string(id))
	require.NoError(b, err)
	b.Cleanup(func() { require.NoError(b, database.Drop(ctx)) })
	db, err := pgx.Connect(ctx, database.AdminURL)
	require.NoError(b, err)
	b.Cleanup(func() { _ = db.Close(ctx) })
	h.db = db

	kafka, err := kgo.NewClient(kgo.SeedBrokers(shared.services.KafkaBrokers...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	require.NoError(b, err)
	b.Cleanup(kafka.Close)
	operator := "operator." + string(id)
	b.Cleanup(func() {
		_, _ = kadm.NewClient(kafka).DeleteTopics(ctx, h.raw, id.Clean("orders"), id.Duplicates(), id.DeadLetter(), operator, operator+"-items")
	})
	h.kafka = kafka

	binary, err := shared.binary()
	require.NoError(b, err)
	h.dedup = rig.Program{Path: binary, Config: filepath.Join(b.TempDir(), "dedup.yaml")}
	require.NoError(b, h.dedup.Install(ctx, rig.Config{
		ID: id, Brokers: shared.services.KafkaBrokers, Postgres: database.AppURL, Partitions: retryPartitions,
		Settings: rig.Settings{"topics.operator": operator},
		Flows:    `- {match: "acme:orders", extractors: [json], json_pointers: [/id], ` + ignoresNothing + `}`,
	}, database.OwnerURL, h.raw))

	filter, err := h.dedup.Serve(filepath.Join(b.TempDir(), "log"), "run")
	require.NoError(b, err)
	b.Cleanup(func() { require.NoError(b, filter.Terminate(ctx)) })
	require.NoError(b, filter.Ready(b.Context()))
	h.filter = filter
	return h
}

// send produces n orders of about 300 bytes, and waits for their verdicts.
func (h *retryHub) send(n int, sentAt uint64) {
	const line = `{"sku":"4000000000006","quantity":12,"price":"34.00"}`
	var orders []*kgo.Record
	for _, id := range rand.New(rand.NewPCG(sentAt, 0)).Perm(n) {
		value := fmt.Appendf(nil, `{"id":%d,"customer":"C-%d","sentAt":%d,"lines":[%s]}`, id, id%977, sentAt, strings.Repeat(line+",", 4)+line)
		orders = append(orders, &kgo.Record{Topic: h.raw, Partition: int32(id % retryPartitions), Key: []byte("acme:orders"), Value: value})
	}
	require.NoError(h.b, h.kafka.ProduceSync(h.b.Context(), orders...).FirstErr())

	h.sent += n
	h.await(fmt.Sprintf(`select coalesce(sum(w_offset), 0) = %d from dedup_position`, h.sent))
}

func (h *retryHub) await(sql string) {
	require.NoError(h.b, wait.Until(h.b.Context(), 200*time.Millisecond, func() (done bool, err error) {
		if err := h.db.QueryRow(h.b.Context(), sql).Scan(&done); err != nil {
			return false, err
		}
		return done, h.filter.Ended()
	}))
}

type retryCost struct {
	filter, postgres, took time.Duration
	peak                   int64
}

func (h *retryHub) measure(work func()) retryCost {
	began := time.Now()
	before, err := h.filter.Usage()
	require.NoError(h.b, err)
	backends := h.backendsCPU()

	work()

	after, err := h.filter.Usage()
	require.NoError(h.b, err)
	cost := retryCost{filter: after.CPU - before.CPU, took: time.Since(began), peak: after.Peak}
	for pid, used := range h.backendsCPU() {
		cost.postgres += used - backends[pid]
	}
	return cost
}

// backendsCPU returns what each of the filter's connections has used in PostgreSQL.
func (h *retryHub) backendsCPU() map[int]time.Duration {
	rows, _ := h.db.Query(h.b.Context(), `select pid from pg_stat_activity where datname = current_database() and application_name like 'dedup slot%'`)
	pids, err := pgx.CollectRows(rows, pgx.RowTo[int])
	require.NoError(h.b, err)
	require.NotEmpty(h.b, pids)

	used := map[int]time.Duration{}
	for _, pid := range pids {
		cpu, err := rig.CPUOf(pid)
		require.NoError(h.b, err)
		used[pid] = cpu
	}
	return used
}
