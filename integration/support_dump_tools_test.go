//go:build tools

package integration

import (
	"compress/gzip"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/released"
)

// A releaseDump is what a release has stored in PostgreSQL and Kafka. Every topic has one partition.
type releaseDump struct {
	Written  time.Time
	BundleID string               // a part of every topic's and the group's name
	TopicIDs map[string]uuid.UUID // by name
	Flows    string               // the activated ones
	Schema   string               // without the monthly tables, which depend on the date
	State    json.RawMessage
}

// dumpedState is the part of a dump that has names, IDs and times.
type dumpedState struct {
	Rows        string // SQL
	Batches     []dumpedBatch
	GroupOffset dumpedOffset
}

type dumpedOffset struct {
	At          int64
	LeaderEpoch int32
	Metadata    string
}

// A dumpedBatch has records with consecutive offsets. A transaction's marker takes the next one.
type dumpedBatch struct {
	Topic       string
	Transaction bool
	Records     []dumpedRecord
}

type dumpedRecord struct {
	Offset     int64
	Timestamp  time.Time
	Key, Value string
	Headers    [][2]string
}

func dumpPath(r released.Release) string {
	return filepath.Join("testdata", "releases", r.Version+".json.gz")
}

func readDump(t *testing.T, path string) (d releaseDump) {
	t.Helper()
	file, err := os.Open(path)
	require.NoError(t, err, "make dump writes a missing one")
	defer file.Close()
	unzipped, err := gzip.NewReader(file)
	require.NoError(t, err)
	text, err := io.ReadAll(unzipped)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &d))
	return d
}

// loadDump returns an installation that the dump's release has left one to two hours ago.
func loadDump(t *testing.T, d releaseDump) *operated {
	t.Helper()
	o := withOperatorTopic(t, newBundle(t, setup{Partitions: 1, Unprepared: true, Flows: d.Flows}))
	o.grant(t)
	for _, topic := range append(o.outputs(), o.raw[0], o.topic) {
		o.createTopic(t, topic, map[string]string{"retention.ms": "-1"})
	}

	later := time.Since(d.Written).Truncate(time.Hour) - time.Hour
	var state dumpedState
	require.NoError(t, json.Unmarshal([]byte(moveTimes(t, o.renamed(t, d), later)), &state))

	psqlScript(t, o.db.AdminURL, d.Schema)
	o.createRecentMonths(t)
	psqlScript(t, o.db.AdminURL, "set session_replication_role = replica;\n"+state.Rows) // no trigger fires
	o.produceBatches(t, state.Batches)

	var offsets kadm.Offsets
	at := state.GroupOffset
	offsets.Add(kadm.Offset{Topic: o.raw[0], At: at.At, LeaderEpoch: at.LeaderEpoch, Metadata: at.Metadata})
	require.NoError(t, o.admin.CommitAllOffsets(t.Context(), o.group, offsets))
	return o
}

// renamed returns a dump's state with the bundle's names and topic IDs, because Kafka chooses those.
func (b *bundle) renamed(t *testing.T, d releaseDump) string {
	t.Helper()
	pairs := []string{d.BundleID, b.id}
	for name, was := range d.TopicIDs {
		is := b.idOfTopic(t, strings.ReplaceAll(name, d.BundleID, b.id))
		pairs = append(pairs, was.String(), is.String(), asInAPosition(was), asInAPosition(is))
	}
	return strings.NewReplacer(pairs...).Replace(string(d.State))
}

func (b *bundle) idOfTopic(t *testing.T, name string) uuid.UUID {
	t.Helper()
	details, err := b.admin.ListTopics(t.Context(), name)
	require.NoError(t, err)
	require.NoError(t, details.Error())
	return uuid.UUID(details[name].ID)
}

// asInAPosition returns an output topic's ID as dedup_position stores it: its first 63 bits.
func asInAPosition(id uuid.UUID) string {
	return strconv.FormatUint(binary.BigEndian.Uint64(id[:])>>1, 10)
}

// moveTimes adds whole hours to every time in a text, so that no window ends as a dump grows old.
func moveTimes(t *testing.T, text string, by time.Duration) string {
	t.Helper()
	return regexp.MustCompile(`\d{4}-\d\d-\d\d[ T]\d\d`).ReplaceAllStringFunc(text, func(hour string) string {
		layout := "2006-01-02" + hour[10:11] + "15"
		at, err := time.Parse(layout, hour)
		require.NoError(t, err)
		return at.Add(by).Format(layout)
	})
}

// createRecentMonths lets the ledger's own function make the monthly tables for a loaded dump.
func (b *bundle) createRecentMonths(t *testing.T) {
	t.Helper()
	function := ask[string](t, b, "select coalesce(to_regproc('dedup_month'), to_regproc('dedup_month_1'))::text")
	b.asOwner(t, fmt.Sprintf("select %[1]s(now() - interval '3 hours'), %[1]s(now())", function))
}

// produceBatches gives each record its former offset, which positions and receipts name.
func (b *bundle) produceBatches(t *testing.T, batches []dumpedBatch) {
	t.Helper()
	transactions, err := kgo.NewClient(kgo.SeedBrokers(b.brokers...), kgo.TransactionalID("dump-"+b.id))
	require.NoError(t, err)
	defer transactions.Close()

	for _, batch := range batches {
		var records []*kgo.Record
		for _, r := range batch.Records {
			records = append(records, r.record(batch.Topic))
		}
		if batch.Transaction {
			require.NoError(t, transactions.BeginTransaction())
			require.NoError(t, transactions.ProduceSync(t.Context(), records...).FirstErr())
			require.NoError(t, transactions.EndTransaction(t.Context(), kgo.TryCommit))
			b.awaitMarker(t, records[len(records)-1])
		} else {
			require.NoError(t, b.client.ProduceSync(t.Context(), records...).FirstErr())
		}
		require.Equal(t, batch.Records[0].Offset, records[0].Offset, batch.Topic)
	}
}

// awaitMarker waits for the commit marker that follows a transaction's last record. The broker writes
// it after its answer, so a further record could take its offset.
func (b *bundle) awaitMarker(t *testing.T, last *kgo.Record) {
	t.Helper()
	until(t, "the commit marker in "+last.Topic, func(ctx context.Context) (bool, error) {
		ends, err := b.admin.ListEndOffsets(ctx, last.Topic)
		end, _ := ends.Lookup(last.Topic, last.Partition)
		return end.Offset > last.Offset+1, err
	})
}

func (r dumpedRecord) record(topic string) *kgo.Record {
	record := &kgo.Record{Topic: topic, Timestamp: r.Timestamp, Key: []byte(r.Key), Value: []byte(r.Value)}
	for _, h := range r.Headers {
		record.Headers = append(record.Headers, kgo.RecordHeader{Key: h[0], Value: []byte(h[1])})
	}
	return record
}
