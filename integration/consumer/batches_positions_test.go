package consumer

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/testbed"
	"dedupledger/internal/dev/testtopic"
	"dedupledger/internal/keys/split"
)

// stagedHub sends numbered files, which all go to one intake partition.
type stagedHub struct {
	*batchHub
	admin *kadm.Client
	files int
}

func initStagedHub(t *testing.T) *stagedHub {
	t.Helper()
	h := &stagedHub{batchHub: initBatchHub(t, "--split", "--set=processor.static_membership=false")}
	h.admin = kadm.NewClient(h.kafka)
	return h
}

func (h *stagedHub) file(t *testing.T) *kgo.Record {
	t.Helper()
	h.files++
	return h.send(t, h.intake, x12Batch(h.files, invoiceRun(fmt.Sprint(h.files, "."), 2)...))
}

// passes runs a process, whose next outputs must be the parts of this file.
func (h *stagedHub) passes(t *testing.T, file *kgo.Record) {
	t.Helper()
	h.start(t)
	for _, part := range h.expect(t, "NEW", "NEW") {
		require.Equal(t, placeOf(file), headerText(part, split.HeaderOrigin))
		require.Equal(t, file.Partition, rawOf(part).Partition)
	}
	require.NoError(t, h.filter.Terminate(t.Context()))
}

func (h *stagedHub) commit(t *testing.T, past *kgo.Record, metadata string) {
	t.Helper()
	offset := kadm.Offset{Topic: h.intake, Partition: past.Partition, At: past.Offset + 1, Metadata: metadata}
	require.NoError(t, h.admin.CommitAllOffsets(t.Context(), h.id.Group()+"-split", kadm.OffsetsList{offset}.Offsets()))
}

// rewind gives the stage the positions of an old backup.
func (h *stagedHub) rewind(t *testing.T) {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), h.database)
	require.NoError(t, err)
	defer conn.Close(t.Context())
	_, err = conn.Exec(t.Context(), "update dedup_position set w_offset = 0, d_offset = 0 where intake")
	require.NoError(t, err)
}

// advised returns the arguments of the command that a failing doctor prints.
func (h *stagedHub) advised(t *testing.T, command string) []string {
	t.Helper()
	said := h.fails(t, "doctor")
	found := regexp.MustCompile(`dedup (` + command + ` \S+) --reason`).FindStringSubmatch(said)
	require.NotNil(t, found, said)
	return append(strings.Fields(found[1]), "--reason=as advised")
}

//suite:full
func TestTheStageIgnoresForeignOffsets(t *testing.T) {
	t.Parallel()
	h := initStagedHub(t)
	h.commit(t, h.file(t), h.id.Group()+"-split-0-0-member") // as release 0.5.0 does
	h.passes(t, h.file(t))

	waiting := h.file(t)
	h.commit(t, waiting, "")
	h.commit(t, &kgo.Record{Partition: 1 - waiting.Partition, Offset: -1}, "") // the end of the empty partition
	require.Contains(t, h.fails(t, "doctor", "--drained"), h.intake)
	h.passes(t, waiting)
	require.Contains(t, h.filter.Log(), "another tool")
	require.NotRegexp(t, fmt.Sprint(`another tool.*partition\W+`, 1-waiting.Partition), h.filter.Log())

	_, err := h.admin.DeleteGroup(t.Context(), h.id.Group()+"-split")
	require.NoError(t, err)
	h.rewind(t)
	h.passes(t, h.file(t))

	skipped := h.file(t)
	h.Program = h.With("DEDUP_KAFKA_GROUP=" + h.id.Group() + "2")
	h.start(t)
	testbed.Until(t, "the stage is blocked", func() bool { return strings.Contains(h.filter.Log(), "files wait in an intake topic") })
	require.NoError(t, h.filter.Terminate(t.Context()))
	require.Contains(t, h.run(t, h.advised(t, "topics adopt")...), h.intake)
	h.run(t, "skip", fmt.Sprint(h.intake, "/", skipped.Partition), fmt.Sprint("--to=", skipped.Offset+1), "--reason=unwanted")
	for _, topic := range []string{h.id.Clean("hub"), h.documents} {
		_, err = h.admin.UpdatePartitions(t.Context(), 7, topic)
		require.NoError(t, err)
	}
	h.passes(t, h.file(t))
}

//suite:full
func TestLostFilesFailDoctorUntilTheyAreSettled(t *testing.T) {
	t.Parallel()
	h := initStagedHub(t)
	h.passes(t, h.file(t))
	lost := h.file(t)
	_, err := h.admin.DeleteRecords(t.Context(), kadm.OffsetsList{{Topic: h.intake, Partition: lost.Partition, At: lost.Offset + 1}}.Offsets())
	require.NoError(t, err)
	require.Contains(t, h.advised(t, "dismiss"), placeOf(lost))
	h.start(t)
	h.awaitMetric(t, "dedup_split_lost_offsets_total")
	h.run(t, append(h.advised(t, "dismiss"), h.server())...)
	require.NoError(t, h.filter.Terminate(t.Context()))

	_, err = h.admin.DeleteTopic(t.Context(), h.intake)
	require.NoError(t, err)
	testbed.Until(t, "the new topic", func() bool { _, err := testtopic.Create(t.Context(), h.admin, 2, 1, nil, h.intake); return err == nil })
	h.kafka.PurgeTopicsFromClient(h.intake)
	h.passes(t, h.file(t)) // raw has parts with its address
	require.Contains(t, h.run(t, h.advised(t, "topics retire")...), "a gap is recorded")
	h.run(t, "doctor", "--drained")

	h.file(t)
	text, err := os.ReadFile(h.Config)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(h.Config, regexp.MustCompile(`(?m)^ +intake:.*\n`).ReplaceAll(text, nil), 0o600))
	h.run(t, "config", "activate") // the preset keys messages only while it splits
	require.Contains(t, h.fails(t, "doctor", "--drained"), h.intake)
	h.run(t, h.advised(t, "topics retire")...)
	h.run(t, "doctor")
}

//suite:full
func TestTheStageEndsAnAbandonedTransaction(t *testing.T) {
	t.Parallel()
	h := initStagedHub(t)
	file := h.file(t)
	killed := bed.Kafka(t, kgo.TransactionalID(h.id.Group()+"-split-7-0"), kgo.TransactionTimeout(15*time.Minute))
	require.NoError(t, killed.BeginTransaction())
	require.NoError(t, killed.ProduceSync(t.Context(), &kgo.Record{Topic: h.documents, Key: file.Key, Value: file.Value}).FirstErr())
	h.passes(t, file)
}
