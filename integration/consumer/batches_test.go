package consumer

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/testbed"
	"dedupledger/internal/dev/rig"
	"dedupledger/internal/dev/testtopic"
	"dedupledger/internal/keys/split"
)

//suite:full
func TestEachDocumentOfABatchGetsItsVerdict(t *testing.T) {
	t.Parallel()
	h := initBatchHub(t, "--split")
	require.Contains(t, h.said, "dedup run -c "+h.Config)
	require.Contains(t, h.said, "180 GB")
	require.Equal(t, fmt.Sprint(180*24*time.Hour.Milliseconds()), h.setting(t, h.id.Clean("hub"), "retention.ms"))
	file := h.send(t, h.intake, x12Batch(1, "A=1", "B=2", "C=3"), "dedup-key", "file-1", "own", "kept", "Split-Refused", split.CodeRejected)
	require.Contains(t, h.fails(t, "doctor", "--drained"), h.intake)
	h.start(t)
	parts, sum := h.expect(t, "NEW", "NEW", "NEW"), fmt.Sprintf("%x", sha256.Sum256(file.Value))
	for i, r := range parts {
		require.Equal(t, []string{fmt.Sprint(i+1, " of 3"), placeOf(file), sum, "kept", "hub:edi"},
			[]string{headerText(r, split.HeaderPart), headerText(r, split.HeaderOrigin), headerText(r, split.HeaderSHA256), headerText(r, "own"), string(r.Key)})
		require.Equal(t, file.Timestamp.UnixMilli(), r.Timestamp.UnixMilli())
	}

	h.send(t, h.intake, slices.Concat(x12Batch(2, "C=3", "B=9"), x12Batch(3, "D=4")))
	corrected := h.expect(t, "SEEN", "DRIFT", "NEW")[1]
	h.run(t, "release", placeOf(corrected), "--reason=corrected", h.server())
	require.Equal(t, "2 of 3", headerText(h.expect(t, "RELEASED")[0], split.HeaderPart))

	whole := edifactBatch(4, "E=1", "F=1")
	miscounted := bytes.Replace(whole, []byte("UNZ+2"), []byte("UNZ+3"), 1)
	h.send(t, h.intake, whole[:len(whole)-9])
	h.send(t, h.intake, miscounted)
	require.Equal(t, miscounted, h.expect(t, "edifact.no_unz", split.CodeIncomplete)[1].Value)
	h.send(t, h.intake, whole)
	h.expect(t, "NEW", "NEW")
	require.NoError(t, h.kafka.ProduceSync(t.Context(), &kgo.Record{Topic: h.intake, Key: []byte("other:edi"), Value: whole}).FirstErr())
	h.expect(t, "scope.tenant_mismatch")
	require.Contains(t, h.run(t, "search", "--open=invalid", h.server()), split.CodeIncomplete)
	require.Contains(t, h.run(t, "status", h.server()), h.intake)

	_, evidence, err := h.filter.Get(t.Context(), "/v1/evidence?place="+placeOf(parts[1]))
	require.NoError(t, err)
	for _, text := range []string{h.run(t, "explain", placeOf(parts[1]), h.server()), evidence} {
		require.Regexp(t, "(?s)2 of 3.*"+placeOf(file)+".*"+sum, text)
	}
	path := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(path, file.Value, 0o600))
	found := h.run(t, "search", "--file", path, h.server())
	for _, r := range parts {
		require.Contains(t, found, placeOf(rawOf(r)))
	}

	gateway := bed.Kafka(t, kgo.TransactionalID(string(h.id)), kgo.TransactionTimeout(5*time.Minute))
	require.NoError(t, gateway.BeginTransaction())
	require.NoError(t, gateway.ProduceSync(t.Context(), &kgo.Record{Topic: h.intake, Key: file.Key, Value: whole}).FirstErr())
	require.Regexp(t, "FAIL.*"+h.intake, h.fails(t, "doctor", "--drained"))
	require.NoError(t, gateway.EndTransaction(t.Context(), kgo.TryAbort))
	testbed.Until(t, "the hub is drained", func() bool { return h.Cmd(t.Context(), "doctor", "--drained").Run() == nil })
}

//suite:full
func TestABatchInRawIsADeadLetterThatARedriveSplits(t *testing.T) {
	t.Parallel()
	h := initBatchHub(t, "--split")
	require.Contains(t, h.said, h.intake)
	require.NotContains(t, h.said, "write to "+h.documents)
	h.start(t)
	h.send(t, h.intake, edifactBatch(1, "A=1", "B=1"))
	h.expect(t, "NEW", "NEW")

	h.send(t, h.documents, edifactBatch(2, "C=1", "B=1"))
	dead := h.expect(t, "container.multiple_documents")[0]
	h.run(t, "redrive", placeOf(dead), "--reason=it has bypassed the stage", h.server())
	h.expect(t, "NEW", "SEEN")
	h.send(t, h.intake, edifactBatch(3, "C=1"))
	h.expect(t, "SEEN")
}

//suite:full
func TestARunningHubSwitchesToSplitting(t *testing.T) {
	t.Parallel()
	h := initBatchHub(t, "--split=false")
	h.start(t)
	for _, file := range [][]byte{
		x12Batch(1, "A=1", "B=1"), x12Batch(2, "A=1", "B=2"), x12Batch(3, "A=3", "B=3"), x12Batch(4, "A=3", "B=4"),
		x12Batch(5, "C=1"), x12Batch(1, "C=1", "D=1"), slices.Concat(x12Batch(6, "C=1"), x12Batch(7, "E=1", "F=1")),
	} {
		h.send(t, h.documents, file)
	}
	out := h.expect(t, "NEW", "DRIFT", "DRIFT", "DRIFT", "NEW", "DRIFT", "x12.multiple_interchanges")
	require.Regexp(t, "batch of 2.*--again", h.fails(t, "release", placeOf(out[1]), "--reason=repeats the original's A", h.server()))
	require.Contains(t, h.run(t, "explain", placeOf(out[1]), "-o=json", h.server()), "several documents")
	h.run(t, "release", placeOf(out[2]), "--reason=repeats nothing", h.server())
	require.Regexp(t, "batch of 2.*--again", h.fails(t, "release", placeOf(out[3]), "--reason=repeats the release's A", h.server()))
	require.Regexp(t, "batch of 2.*--again", h.fails(t, "release", placeOf(out[5]), "--reason=repeats C", h.server()))
	h.run(t, "release", placeOf(out[3]), "--again", "--reason=agreed", h.server())
	h.expect(t, "RELEASED", "RELEASED")
	require.Contains(t, h.run(t, "doctor"), "init --split")
	require.Contains(t, h.run(t, "try", h.documents), "init --split")
	unnumbered := bytes.ReplaceAll(x12Batch(8, "=1", "=2"), []byte("RE-"), nil)
	entity := slices.Concat([]byte("Content-Type: application/edi-x12\r\n\r\n"), replaced(x12Batch(20, "=7", "=8"), "RE-", ""))
	h.send(t, h.documents, unnumbered)
	overAS2 := func(topic, id string, value []byte) {
		headers := []kgo.RecordHeader{{Key: "AS2-From", Value: []byte("A")}, {Key: "Message-ID", Value: []byte(id)}}
		require.NoError(t, h.kafka.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Key: []byte("hub:as2"), Value: value, Headers: headers}).FirstErr())
	}
	overAS2(h.documents, "<1@a>", entity)
	h.expect(t, "NEW", "NEW")

	require.Contains(t, h.run(t, "init", "--split"), "config activate -c "+h.Config)
	h.run(t, "config", "activate")
	require.Contains(t, h.run(t, "init", "--split"), "kept "+h.Config)
	require.NoError(t, h.filter.Terminate(t.Context()))
	h.start(t)
	for _, file := range [][]byte{unnumbered, x12Batch(9, "B=7", "A=3"), x12Batch(10, "C=1", "G=1")} {
		h.send(t, h.intake, file)
	}
	h.expect(t, "SEEN", "DRIFT", "SEEN", "NEW")
	h.run(t, "redrive", placeOf(out[6]), "--reason=now split", h.server())
	h.expect(t, "SEEN", "NEW", "NEW")

	corrected := func(amount string) []byte {
		return bytes.Replace(unnumbered, []byte("TDS*2"), []byte("TDS*"+amount), 1)
	}
	h.send(t, h.intake, corrected("3"))
	h.send(t, h.intake, slices.Concat(corrected("4"), x12Batch(11, "H=1")))
	h.expect(t, "DRIFT", "DRIFT", "NEW")
	h.send(t, h.documents, corrected("5"))
	overAS2(h.intake, "<2@a>", replaced(entity, "TDS*8", "TDS*9"))
	h.expect(t, "DRIFT", "DRIFT")
}

//suite:full
func TestARefusedFileEndsWholeInDeadLetter(t *testing.T) {
	t.Parallel()
	h := initBatchHub(t, "--split", "--set=kafka.compression=none")
	admin, orphan := kadm.NewClient(h.kafka), "intake."+h.id.Raw("orphan") // it has no raw topic
	_, err := testtopic.Create(t.Context(), admin, 1, 1, nil, orphan)
	require.NoError(t, err)
	h.send(t, orphan, x12Batch(1, "Y=1", "Z=1"))
	h.alter(t, h.documents, "max.message.bytes", "20000")
	h.send(t, h.intake, x12Batch(1, invoiceRun("A", 200)...)) // each part fits, but not all at once
	large := h.send(t, h.intake, x12Batch(2, "B=1", "C="+strings.Repeat("1", 30000)), "own", "kept")
	h.send(t, h.intake, x12Batch(3, "D=1", "E=1"))
	h.start(t)
	dead := slices.DeleteFunc(h.next(t, 204), func(r *kgo.Record) bool { return r.Topic == h.id.Clean("hub") })
	require.Len(t, dead, 2)
	require.Equal(t, large.Value, dead[0].Value)
	require.Equal(t, placeOf(dead[0]), headerText(dead[1], split.HeaderCopy))
	require.Contains(t, string(dead[1].Value), "MESSAGE_TOO_LARGE")
	require.Contains(t, h.run(t, "search", "--open=invalid", h.server()), split.CodeRejected)

	h.alter(t, h.documents, "max.message.bytes", "33000000")
	h.run(t, "redrive", placeOf(dead[1]), "--reason=raised", h.server())
	part := h.expect(t, "NEW", "NEW")[1]
	require.Equal(t, []string{"kept", placeOf(large)}, []string{headerText(part, "own"), headerText(part, split.HeaderOrigin)})

	long := h.send(t, h.intake, x12Batch(4, invoiceRun("F", split.MaxParts+1)...))
	h.send(t, h.intake, x12Batch(5, invoiceRun("G", 200)...), "own", strings.Repeat("x", 1<<20))
	h.send(t, h.intake, x12Batch(6, "H=1"))
	refused := h.expect(t, split.CodeTooManyParts, split.CodeTooLarge, "NEW")[0]
	require.True(t, bytes.Equal(long.Value, refused.Value))
	require.Contains(t, h.fails(t, "redrive", placeOf(refused), "--reason=in vain", h.server()), split.CodeTooManyParts)

	h.alter(t, h.documents, "message.timestamp.before.max.ms", "3600000")
	require.NoError(t, h.kafka.ProduceSync(t.Context(), &kgo.Record{Topic: h.intake, Key: long.Key, Value: x12Batch(7, "I=1", "J=1"), Timestamp: time.Now().Add(-2 * time.Hour)}).FirstErr())
	h.expect(t, split.CodeRejected, split.CodeRejected)
	h.awaitMetric(t, "dedup_split_oldest_seconds")

	require.NoError(t, h.filter.Terminate(t.Context()))
	h.send(t, h.intake, x12Batch(8, "K=1"))
	kept := h.send(t, h.intake, x12Batch(9, "L=1"))
	_, err = admin.DeleteRecords(t.Context(), kadm.OffsetsList{{Topic: h.intake, Partition: kept.Partition, At: kept.Offset}}.Offsets())
	require.NoError(t, err)
	h.start(t)
	h.expect(t, "NEW")
	h.awaitMetric(t, "dedup_split_lost_offsets_total")
}

func (h *batchHub) awaitMetric(t *testing.T, name string) {
	t.Helper()
	testbed.Until(t, name, func() bool {
		n, _ := h.filter.Metric(t.Context(), name) // 0 until the process listens
		return n > 0
	})
}

var billed = regexp.MustCompile(`RE-([\w.]+).*?(?:TDS\*|MOA\+86:)(\d+)`)

// bookInvoices keeps the last amount of each invoice in a file.
func bookInvoices(s state, r *kgo.Record) {
	for _, m := range billed.FindAllStringSubmatch(string(r.Value), -1) {
		s[m[1]] = number(m[2])
	}
}

// drawnFile is a batch and its invoices.
type drawnFile struct {
	*kgo.Record
	invoices []string
}

// drawBatches has four partners send overlapping, reordered and corrected batches.
func drawBatches(random *rand.Rand, topic string, round int) (files []drawnFile) {
	for partner := range 4 {
		write := []func(int, ...string) []byte{x12Batch, edifactBatch}[partner%2]
		all := invoiceRun(fmt.Sprintf("%d.%d.", round, partner), 60)
		for n := range 6 {
			from := random.IntN(50)
			if random.IntN(2) == 0 {
				all[from] += "1"
			}
			invoices := slices.Clone(all[from : from+2+random.IntN(58-from)])
			for range 1 + random.IntN(2) { // again under its control number
				invoices = slices.Clone(invoices)
				random.Shuffle(len(invoices), func(i, j int) { invoices[i], invoices[j] = invoices[j], invoices[i] })
				files = append(files, drawnFile{&kgo.Record{Topic: topic, Key: fmt.Append(nil, "hub:edi", partner), Value: write(round*10+n+1, invoices...)}, invoices})
			}
		}
	}
	return files
}

//suite:full
func TestBatchesUnderKillsDeliverEachInvoiceOnce(t *testing.T) {
	t.Parallel()
	h, random := initBatchHub(t, "--split"), rand.New(rand.NewPCG(*firstSeed, 9))
	filters := []*rig.Process{h.start(t), h.start(t)}
	uncommitted := bed.Kafka(t, kgo.ConsumeTopics(h.documents))
	var files []drawnFile
	parts := 0
	for round := range int(*seeds) {
		var records []*kgo.Record
		for _, f := range drawBatches(random, h.intake, round) {
			files, records, parts = append(files, f), append(records, f.Record), parts+len(f.invoices)
		}
		require.NoError(t, h.kafka.ProduceSync(t.Context(), records...).FirstErr())
		// The kill follows the round's first part, and so mostly precedes its commit.
		isOfRound := func(r *kgo.Record) bool { return bytes.Contains(r.Value, fmt.Appendf(nil, "RE-%d.", round)) }
		for seen := false; !seen; {
			seen = slices.ContainsFunc(uncommitted.PollFetches(t.Context()).Records(), isOfRound)
		}
		require.NoError(t, filters[round%2].Kill())
		filters[round%2] = h.start(t)
	}
	outputs, clean, paid := map[string]*kgo.Record{}, []*kgo.Record{}, state{}
	for _, r := range h.next(t, parts) {
		if outputs[headerText(r, split.HeaderOrigin)+" "+headerText(r, split.HeaderPart)] = r; r.Topic == h.id.Clean("hub") {
			clean = append(clean, r)
			bookInvoices(paid, r)
		}
	}
	require.Len(t, outputs, parts)
	stories := storiesOf(t, files, outputs)
	require.Empty(t, judge(stories, bookInvoices, clean, h.openItems(t)))
	require.Equal(t, []int{len(stories), len(stories)}, []int{len(clean), len(paid)}, "each invoice once")
	testbed.Until(t, "the hub is drained", func() bool { return h.Cmd(t.Context(), "doctor", "--drained").Run() == nil })
	decided, written := h.rawCounts(t)
	require.Equal(t, parts, decided, "a crash made a duplicate")
	t.Logf("%d invoices in %d files and %d parts; %d further offsets are markers or aborted", len(stories), len(files), parts, written-parts)
}

// storiesOf requires the parts of each partner to be in order.
func storiesOf(t *testing.T, files []drawnFile, outputs map[string]*kgo.Record) (stories []story) {
	t.Helper()
	index, known, next := map[string]int{}, map[string]bool{}, map[string]int64{}
	for _, f := range files {
		for i, invoice := range f.invoices {
			id, _, _ := strings.Cut(invoice, "=")
			if _, told := index[id]; !told {
				index[id], stories = len(stories), append(stories, story{kind: "invoice", id: id})
			}
			raw := rawOf(outputs[placeOf(f.Record)+" "+split.Position(i+1, len(f.invoices))])
			require.GreaterOrEqual(t, raw.Offset, next[string(f.Key)])
			raw.Value, next[string(f.Key)] = x12Batch(1, invoice), raw.Offset+1
			s := &stories[index[id]]
			s.records, known[invoice] = append(s.records, sent{Record: raw, what: invoice, duplicate: known[invoice]}), true
		}
	}
	return stories
}

// rawCounts reads the raw topic to its end.
func (h *batchHub) rawCounts(t *testing.T) (committed, offsets int) {
	t.Helper()
	ends, err := kadm.NewClient(h.kafka).ListEndOffsets(t.Context(), h.documents)
	require.NoError(t, err)
	reader := bed.Kafka(t, kgo.ConsumeTopics(h.documents), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords())
	read := map[int32]int64{}
	for partition, end := range ends[h.documents] {
		for offsets += int(end.Offset); read[partition] < end.Offset; {
			for r := range reader.PollFetches(t.Context()).RecordsAll() {
				if read[r.Partition] = r.Offset + 1; !r.Attrs.IsControl() {
					committed++
				}
			}
		}
	}
	return committed, offsets
}
