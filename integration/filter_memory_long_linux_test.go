//go:build long

package integration

import (
	"bytes"
	"flag"
	"fmt"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

var backlogPercent = flag.Int("backlog-percent", 100, "size of the backlogs in TestCompressedBacklogMemory")

// Peak memory must not follow the decompressed size of a backlog.
func TestCompressedBacklogMemory(t *testing.T) {
	var invoice []byte
	for i := 0; len(invoice) < 1e6; i++ {
		invoice = fmt.Appendf(invoice, "<cac:InvoiceLine><cbc:ID>%d</cbc:ID><cbc:InvoicedQuantity unitCode=\"EA\">%d</cbc:InvoicedQuantity></cac:InvoiceLine>\n", i, i*i%97)
	}
	for name, c := range map[string]struct {
		records, partitions int
		value               []byte
	}{
		"padded files": {300, 12, bytes.Repeat([]byte(" "), 10e6)},
		"invoices":     {2000, 60, invoice},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBundle(t, setup{Partitions: c.partitions})
			n := c.records * *backlogPercent / 100
			cl, err := kgo.NewClient(kgo.SeedBrokers(b.brokers...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MaxBufferedBytes(32<<20),
				kgo.ProducerBatchCompression(kgo.ZstdCompression()), kgo.ProducerBatchMaxBytes(int32(len(c.value)+1000)))
			require.NoError(t, err)
			defer cl.Close()
			messages := make([]message, n)
			for i := range messages {
				messages[i] = sentTo(0, int32(i%c.partitions), keyed("acme:rest", strconv.Itoa(i), c.value))
			}
			require.NoError(t, cl.ProduceSync(t.Context(), b.records(messages)...).FirstErr())
			f := b.launch(t, 0, "DEDUP_PROCESSOR_SESSIONS=4")
			for done := 0; done < n; { // the timeout applies to each step
				done = min(n, done+20)
				f.awaitMetric(t, "dedup_messages_total", []string{`status="NEW"`}, func(v float64) bool { return int(v) >= done })
			}
			peak := f.peakMiB(t)
			t.Logf("%d records: peak resident memory %d MiB", n, peak)
			require.Less(t, peak, 512)
			require.Equal(t, n, ask[int](t, b, `select count(*) from dedup_ledger`))
		})
	}
}

func (f *filter) peakMiB(t *testing.T) int {
	t.Helper()
	used, err := f.process().Usage()
	require.NoError(t, err)
	return int(used.Peak >> 20)
}
