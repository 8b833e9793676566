//go:build tools

package integration

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/invariants"
	"dedupledger/internal/dev/rig"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// BenchmarkRetireMemory reports the peak RSS of `dedup topics retire` on a complete mirror of a
// splitting hub: -benchtime 1x.
func BenchmarkRetireMemory(b *testing.B) {
	m := newLongMirror(b)
	for _, documents := range []int64{400_000, 1_200_000} {
		b.Run(fmt.Sprint(documents), func(b *testing.B) {
			m.growTo(b, documents)
			b.ReportMetric(m.peakOfRetire(b, m.dedup.Path), "MB")
		})
	}
}

// longMirror repeats one filtered file with other numbers, which is far quicker than filtering each.
type longMirror struct {
	dedup     rig.Program
	client    *kgo.Client
	db        *pgx.Conn
	old       ledger.TopicID
	raw       string
	models    []*kgo.Record // in intake, raw and clean
	documents int64
}

func newLongMirror(b *testing.B) *longMirror {
	b.Helper()
	ctx := b.Context()
	id := rig.ID(uuid.NewString()[:8])
	binary, err := shared.binary()
	require.NoError(b, err)
	m := &longMirror{raw: id.Raw("as2"), dedup: rig.Program{Path: binary, Config: filepath.Join(b.TempDir(), "dedup.yaml")}}

	db, err := shared.services.CreateDatabase(ctx, "dedup_"+string(id))
	require.NoError(b, err)
	m.db, err = pgx.Connect(ctx, db.AdminURL)
	require.NoError(b, err)
	m.client, err = kgo.NewClient(kgo.SeedBrokers(shared.services.KafkaBrokers...), kgo.ProducerBatchCompression(kgo.Lz4Compression()))
	require.NoError(b, err)
	admin := kadm.NewClient(m.client)
	all := []string{"intake." + m.raw, m.raw, id.Clean("as2"), id.Duplicates(), id.DeadLetter()}
	b.Cleanup(func() {
		ctx := context.WithoutCancel(ctx)
		_, err := admin.DeleteTopics(ctx, all...)
		m.client.Close()
		require.NoError(b, errors.Join(err, m.db.Close(ctx), db.Drop(ctx)))
	})

	config := rig.Config{
		ID: id, Brokers: shared.services.KafkaBrokers, Postgres: db.AppURL, Partitions: 1,
		Settings: rig.Settings{"preset": "hub", "topics.intake": "'intake.{raw}'"},
	}
	require.NoError(b, m.dedup.Install(ctx, config, db.OwnerURL, m.raw))
	m.filterOneFile(b, all[:3])

	_, err = admin.DeleteTopics(ctx, all...)
	require.NoError(b, err)
	require.NoError(b, rig.Until(ctx, func() (bool, error) {
		listed, err := admin.ListTopics(kadm.WithAuthorizedOps(ctx))
		return !slices.ContainsFunc(all, listed.Has), err
	}))
	_, err = m.dedup.Command(ctx, "topics", "ensure", m.raw)
	require.NoError(b, err)
	m.client.PurgeTopicsFromClient(all...)
	return m
}

func (m *longMirror) filterOneFile(b *testing.B, path []string) {
	b.Helper()
	ctx := b.Context()
	file := &kgo.Record{Topic: path[0], Key: []byte("acme:edifact"), Value: order("acme:edifact", "1", 5).Value}
	require.NoError(b, m.client.ProduceSync(ctx, file).FirstErr())

	filter, err := m.dedup.Serve(filepath.Join(b.TempDir(), "log"), "run")
	require.NoError(b, err)
	require.NoError(b, filter.Until(ctx, func() bool {
		return m.db.QueryRow(ctx, `select topic_id from dedup_position where not intake and w_offset > 0`).Scan((*[16]byte)(&m.old)) == nil
	}))
	require.NoError(b, filter.Terminate(ctx))

	m.models, err = invariants.ReadCommitted(ctx, shared.services.KafkaBrokers, kadm.NewClient(m.client), path...)
	require.NoError(b, err)
	require.Len(b, m.models, len(path))
}

func (m *longMirror) growTo(b *testing.B, documents int64) {
	b.Helper()
	produced := kgo.AbortingFirstErrPromise(m.client)
	for ; m.documents < documents; m.documents++ {
		for _, rec := range m.document(m.documents) {
			m.client.Produce(b.Context(), rec, produced.Promise())
		}
	}
	require.NoError(b, produced.Err())

	_, err := m.db.Exec(b.Context(), `update dedup_position set d_offset = $1, w_offset = $1`, documents)
	require.NoError(b, err)
}

// document returns the records of the file with that offset.
func (m *longMirror) document(offset int64) (records []*kgo.Record) {
	value := fmt.Appendf(slices.Clone(m.models[0].Value), "%d", offset)
	hash := fmt.Sprintf("%x", sha256.Sum256(value))
	own := map[string]string{
		split.HeaderOrigin: fmt.Sprintf("intake.%s/0/%d", m.raw, offset), split.HeaderSHA256: hash,
		topics.HeaderOrigin: fmt.Sprintf("%s/0/%d", m.raw, offset), topics.HeaderSHA256: hash,
		topics.HeaderID: ledger.Origin{Topic: m.old, Offset: offset}.ID().String(),
	}

	for _, model := range m.models {
		rec := &kgo.Record{Topic: model.Topic, Key: model.Key, Value: value, Headers: slices.Clone(model.Headers)}
		rec.Timestamp = m.models[0].Timestamp.Add(time.Duration(offset/10) * time.Millisecond)
		for i, h := range rec.Headers {
			if text, differs := own[h.Key]; differs {
				rec.Headers[i].Value = []byte(text)
			}
		}
		records = append(records, rec)
	}
	return records
}

func (m *longMirror) peakOfRetire(b *testing.B, binary string) (megabytes float64) {
	b.Helper()
	log := filepath.Join(b.TempDir(), "log")
	program := rig.Program{Path: binary, Config: m.dedup.Config}
	retire, err := program.Start(log, "topics", "retire", m.raw+"@"+m.old.String(), "--dry-run")
	require.NoError(b, err)

	require.NoError(b, rig.Poll(b.Context(), 20*time.Millisecond, func() (bool, error) {
		usage, _ := retire.Usage() // zero once it has ended
		megabytes = max(megabytes, float64(usage.Peak)/1e6)
		return retire.Ended() != nil, nil
	}))

	said, err := os.ReadFile(log)
	require.NoError(b, err)
	for _, topic := range []string{m.raw, "intake." + m.raw} {
		require.Contains(b, "\n"+string(said), fmt.Sprintf("\n%s/0: starts at offset %d:", topic, m.documents))
	}
	return megabytes
}
