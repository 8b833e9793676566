package main

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/bench/traffic"
	"dedupledger/internal/dev/rig"
)

// invoice sends the nth EDIFACT invoice of 2 KB, for one of eight tenants.
func (h *hub) invoice(topic string, n int) {
	order := traffic.Interchange(&h.stage.flows[n%scopes], int64(n), 2048)
	invoice := bytes.Replace(bytes.Replace(order, []byte("ORDERS"), []byte("INVOIC"), 1), []byte("BGM+220"), []byte("BGM+380"), 1)
	h.send(topic, fmt.Sprint("tenant", n%scopes, ":as2"), invoice)
}

// steady sends invoices at a rate, and returns the cores in use and each one's wait.
func (h *hub) steady(topic string, next *int, rate, seconds int) (cores float64, waits []float64) {
	from, began, before := *next, time.Now(), serversCPU(h.b)
	*next += rate * seconds
	go func() {
		for n := range rate * seconds {
			<-time.After(time.Until(began.Add(time.Duration(n) * time.Second / time.Duration(rate))))
			h.invoice(topic, from+n)
		}
	}()
	waits = h.receive(rate * seconds)
	return (serversCPU(h.b) - before).Seconds() / float64(seconds), waits
}

// BenchmarkSteadyHub runs the builds in turn, at the average and the peak of 100 million documents a month.
func BenchmarkSteadyHub(b *testing.B) {
	s, builds := hubBuilds(b)
	hubs, figures, next := []*hub{newHub(b, s, builds[0]), newHub(b, s, builds[1])}, spreads{}, 0
	hubs[0].start()
	hubs[0].steady(hubs[0].intake(), &next, 200, 40) // the broker's JVM compiles
	hubs[0].stop()
	for b.Loop() {
		hubs[0], hubs[1] = hubs[1], hubs[0]
		for _, h := range hubs {
			h.start()
			h.steady(h.intake(), &next, 100, 3)
			for _, load := range []struct {
				name, topic   string
				rate, seconds int
			}{{"intake", h.intake(), 40, 10}, {"intake", h.intake(), 400, 8}, {"raw", h.stage.raw, 40, 4}, {"intake", h.intake(), 2, 3}} {
				cores, waits := h.steady(load.topic, &next, load.rate, load.seconds)
				name := fmt.Sprintf("%d/s to %s:", load.rate, load.name)
				figures.add(cores, name, "cores,", h.build.Name)
				figures.add(waits[len(waits)/2], name, "p50 in ms,", h.build.Name)
				figures.add(waits[len(waits)*99/100], name, "p99 in ms,", h.build.Name)
			}
			h.stop()
		}
	}
	figures.print()
}

// drainBacklog starts the filter on n waiting documents. The figures include its start.
func (h *hub) drainBacklog(figures spreads, name string, n int) {
	require.NoError(h.b, h.stage.Kafka.Flush(h.b.Context()))
	began, before := time.Now(), serversCPU(h.b)
	h.start()
	h.receive(n)
	figures.add(float64(n)/time.Since(began).Seconds(), "documents a second,", name)
	figures.add(float64((serversCPU(h.b)-before).Microseconds())/float64(n), "µs of CPU a document,", name)
	usage, err := h.Process.Usage()
	require.NoError(h.b, err)
	figures.add(float64(usage.Peak)/mb, "peak RSS in MB,", name)
	commits, err := h.Process.Metric(h.b.Context(), "dedup_batch_records_count")
	require.NoError(h.b, err)
	figures.add(commits, "commits of the filter,", name)
	h.stop()
}

// BenchmarkIntakeBacklog drains single invoices on the default path, and weighs them in Kafka.
func BenchmarkIntakeBacklog(b *testing.B) {
	const invoices = 60_000
	s, builds := hubBuilds(b)
	hubs := []*hub{newHub(b, s, builds[0]), newHub(b, s, builds[1]), newHub(b, s, rig.Binary{Name: "with zstd"}, "DEDUP_KAFKA_COMPRESSION=zstd")}
	figures, sent := spreads{}, 0
	for b.Loop() {
		for _, h := range hubs {
			for n := range invoices {
				h.invoice(h.intake(), sent+n)
			}
			h.drainBacklog(figures, h.build.Name, invoices)
		}
		sent, hubs = sent+invoices, append(hubs[1:], hubs[0])
	}
	dirs, err := s.Admin.DescribeAllLogDirs(b.Context(), nil)
	require.NoError(b, err)
	sizes := map[string]int64{}
	dirs.Each(func(d kadm.DescribedLogDir) {
		d.Topics.Each(func(p kadm.DescribedLogDirPartition) { sizes[p.Topic] += p.Size })
	})
	for _, h := range hubs {
		for name, topic := range map[string]string{"intake,": h.intake(), "raw,": h.stage.raw, "clean,": h.ID.Clean(h.stage.id)} {
			figures.add(float64(sizes[topic])/float64(sent), "bytes a document in", name, h.build.Name)
		}
	}
	figures.print()
}

// BenchmarkLargeInvoices drains UBL invoices with attachments of 500 KB.
func BenchmarkLargeInvoices(b *testing.B) {
	const invoices = 120
	s, builds := hubBuilds(b)
	figures, file := spreads{}, make([]byte, 500_000)
	for b.Loop() {
		for i := range 4 {
			of, tenants := builds[i%2], []int64{1, scopes}[i/2]
			h := newHub(b, s, of)
			for n := range int64(invoices) {
				_, _ = rand.Read(file) // it never fails
				attached := `<cac:AdditionalDocumentReference><cbc:ID>1</cbc:ID><cac:Attachment><cbc:EmbeddedDocumentBinaryObject mimeCode="application/pdf" filename="a.pdf">` +
					base64.StdEncoding.EncodeToString(file) + "</cbc:EmbeddedDocumentBinaryObject></cac:Attachment></cac:AdditionalDocumentReference><cac:AccountingSupplierParty>"
				h.send(h.intake(), fmt.Sprint("tenant", n%tenants, ":as2"), bytes.Replace(traffic.UBL(&s.flows[0], n, 20_000), []byte("<cac:AccountingSupplierParty>"), []byte(attached), 1))
			}
			h.drainBacklog(figures, fmt.Sprint(tenants, " tenants, ", of.Name), invoices)
		}
	}
	figures.print()
}
