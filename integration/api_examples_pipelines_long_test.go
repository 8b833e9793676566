//go:build long

package integration

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestTheCamelExampleRoutesByType(t *testing.T) {
	t.Parallel()
	h := newTypedHub(t)
	files, _ := describedFiles()
	h.feed(t, files...)
	h.requireRouted("INVOIC", "ORDERS", "Invoice", "bill", "stock")
}

// requireRouted runs Route.java, and requires each clean record unchanged in the topic of its type.
func (h rejectingHub) requireRouted(types ...string) {
	t, clean, prefix := h.t, h.delivered(), "routed."+h.id+"."
	want := map[string][]*kgo.Record{}
	for _, r := range clean {
		name := header(r, "dedup-type")
		if !slices.Contains(types, name) {
			name = "other"
		}
		want[prefix+name] = append(want[prefix+name], r)
	}
	require.Len(t, want, len(types)+1)
	for topic := range want {
		h.createTopic(t, topic, nil)
	}

	dir, group := inRepository(t, "examples/camel"), "route-"+h.id
	awaitCommit := startConsumer(t, h.bundle, group, []string{"java", "-cp", dir + "/target/dependency/*", dir + "/Route.java"},
		[]string{"CONSUMER=" + group, "BROKERS=" + h.brokers[0], "TOPIC=" + h.clean[0], "PREFIX=" + prefix, "TYPES=" + strings.Join(types, ",")})
	awaitCommit(clean[len(clean)-1].Offset)

	for topic, records := range want {
		routed := h.committed(t, topic)
		require.Len(t, routed, len(records), topic)
		for i, r := range records {
			require.Equal(t, r.Key, routed[i].Key)
			require.Equal(t, string(r.Value), string(routed[i].Value))
			require.Subset(t, routed[i].Headers, r.Headers)
		}
	}
}

func TestTheAuditorsExampleFindsASkippedPart(t *testing.T) {
	t.Parallel()
	b, received := newBundle(t, setup{Hub: true, Partitions: 1}), time.Now().UTC()
	intake := "intake." + b.raw[0]
	batch, err := os.ReadFile(inRepository(t, "examples/inbox/2-batch.edi"))
	require.NoError(t, err)
	send := func(name string, value []byte) {
		headers := []kgo.RecordHeader{{Key: "dedup-file-name", Value: []byte(name)}}
		b.sendPlain(t, intake, &kgo.Record{Key: []byte("acme:sftp"), Value: value, Timestamp: received, Headers: headers})
	}
	prove := func(day time.Time, code int) string {
		c := exec.CommandContext(t.Context(), pythonTool(t, "python"), inRepository(t, "examples/python/completeness.py"),
			"-X", "bootstrap.servers="+b.brokers[0], day.Format(time.DateOnly), intake, b.clean[0], b.duplicates, b.deadLetter)
		said, err := c.CombinedOutput()
		require.Equal(t, code, c.ProcessState.ExitCode(), "%s%v", said, err)
		return string(said)
	}

	send("cut.edi", []byte("UNB+UNOC:3+A"))
	require.Contains(t, prove(received, 1), intake+"/0/0 'cut.edi': no outcome for the whole file")
	f := b.start(t, 0)
	b.awaitSQL(t, `select count(*) = 2 from dedup_position where w_offset > 0`)

	// An open transaction at offset 2 keeps the filter from the parts, which start at 3.
	end := b.openTransaction(t, b.raw[0], 0)
	send("batch.edi", batch)
	b.awaitSQL(t, `select w_offset = 2 from dedup_position where intake`)
	f.term(t)
	end(kgo.TryAbort)
	b.vacate(t)
	b.act(t, 0, "resumes at 4", nil, "skip", b.raw[0]+"/0", "--to", "4")

	send("again.edi", batch)
	b.start(t, 0)
	awaitCleanRecords(t, b, 3)
	b.awaitSQL(t, `select w_offset = d_offset and (select count(*) from dedup_event) = 3 from dedup_position where not intake`)

	require.Contains(t, prove(received, 1), "'batch.edi': no outcome for part 1 of 3\nfiles received: 3, incomplete: 1\n")
	require.Contains(t, prove(received.AddDate(0, 0, -1), 0), "files received: 0")
	require.Contains(t, prove(received.AddDate(0, 0, -9), 1), "cannot be proven")
	require.Contains(t, prove(received.AddDate(0, 0, 2), 1), "has not begun")
}
