//go:build tools && releases

package integration

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/released"
)

var storeDumps = flag.Bool("store-dumps", false, "let TestANewDumpOpens write to testdata/releases")

// `make dump RELEASE=0.11.0` runs this for one release, and keeps the dump.
func TestANewDumpOpens(t *testing.T) {
	t.Parallel()
	schema := schemaOfANewLedger(t)
	forEachRelease(t, func(t *testing.T, r released.Release) {
		path := filepath.Join(t.TempDir(), "dump")
		if *storeDumps {
			path = dumpPath(r)
		}
		writeDump(t, path, writeHistory(t, r).takeDump(t))
		requireDumpOpens(t, r, path, schema)
	})
}

const (
	replacedFlows = `- {match: "acme:json", extractors: [json], json_pointers: [/id]}`
	activeFlows   = `- {match: "acme:json", extractors: [json], json_pointers: [/ref]}`
)

// writeHistory lets a release store rows, open items, a release, replaced rules and a position.
func writeHistory(t *testing.T, r released.Release) *operated {
	t.Helper()
	hasActions := r.Schema >= released.V020.Schema
	keepsReplacedRules := r.Schema >= released.V030.Schema
	s := setup{Partitions: 1, Flows: activeFlows}
	if keepsReplacedRules {
		s.Flows = replacedFlows
	}
	var o *operated
	if hasActions {
		o = operateRelease(t, r, s)
	} else {
		o = &operated{bundle: newReleasedBundle(t, r, s)}
	}

	o.f = o.startReleased(t, r, 0, oneSession)
	at := o.feed(t, append(versions("acme:x", "k", "a", "a", "b", "c"),
		order("acme:edifact", "1", 5), order("acme:edifact", "1", 6), cutOrder("acme:edifact", "2"),
		message{Key: "acme:json", Value: []byte(`{"id":1,"ref":"a"}`)})...)
	require.Equal(t, "NEW", o.f.check(t, "", dumpedAPIScope, dumpedAPIKey, shaOne).verdict())
	if hasActions {
		o.releasedCommand(t, r, o.f.server(), "release", at[dumpedReleased].String(), "--reason", "a correction")
	}
	if keepsReplacedRules {
		o.f.term(t)
		o.edit(t, replacedFlows, activeFlows)
		o.releasedCommand(t, r, nil, "config", "activate")
		o.f = o.startReleased(t, r, 0, oneSession)
	}
	o.feed(t, message{Key: "acme:json", Value: []byte(`{"id":2,"ref":"b"}`)})
	o.f.term(t)
	return o
}

func (o *operated) takeDump(t *testing.T) releaseDump {
	t.Helper()
	state := dumpedState{Rows: o.pgDump(t, "--data-only", "--load-via-partition-root")}
	ids := map[string]uuid.UUID{}
	for _, topic := range append(o.outputs(), o.raw[0], o.topic) {
		if topic != "" {
			ids[topic] = o.idOfTopic(t, topic)
			state.Batches = append(state.Batches, o.batchesOf(t, topic)...)
		}
	}
	offsets, err := o.admin.FetchOffsets(t.Context(), o.group)
	require.NoError(t, err)
	at := offsets[o.raw[0]][0]
	state.GroupOffset = dumpedOffset{At: at.At, LeaderEpoch: at.LeaderEpoch, Metadata: at.Metadata}

	text, err := json.Marshal(state)
	require.NoError(t, err)
	return releaseDump{
		Written: time.Now().UTC(), BundleID: o.id, TopicIDs: ids, Flows: activeFlows, State: text,
		Schema: o.pgDump(t, "--schema-only", "--exclude-table=dedup_*_[0-9]{4}_[0-9]{2}"),
	}
}

func (b *bundle) batchesOf(t *testing.T, topic string) (batches []dumpedBatch) {
	t.Helper()
	records := b.committedIn(t, topic)
	ends, err := b.admin.ListEndOffsets(t.Context(), topic)
	require.NoError(t, err)

	batch := dumpedBatch{Topic: topic}
	for i, r := range records {
		batch.Records = append(batch.Records, dumped(r))
		isLast := i == len(records)-1
		next := ends[topic][0].Offset
		if !isLast {
			next = records[i+1].Offset
		}
		require.LessOrEqual(t, next, r.Offset+2, "%s has an aborted transaction; run it again", topic)

		batch.Transaction = next > r.Offset+1
		if batch.Transaction || isLast {
			batches = append(batches, batch)
			batch = dumpedBatch{Topic: topic}
		}
	}
	return batches
}

func dumped(r *kgo.Record) dumpedRecord {
	d := dumpedRecord{Offset: r.Offset, Timestamp: r.Timestamp.UTC(), Key: string(r.Key), Value: string(r.Value)}
	for _, h := range r.Headers {
		d.Headers = append(d.Headers, [2]string{h.Key, string(h.Value)})
	}
	return d
}

func writeDump(t *testing.T, path string, d releaseDump) {
	t.Helper()
	var file bytes.Buffer
	zipped := gzip.NewWriter(&file)
	require.NoError(t, json.NewEncoder(zipped).Encode(d))
	require.NoError(t, zipped.Close())
	require.NoError(t, os.WriteFile(path, file.Bytes(), 0o644))
}
