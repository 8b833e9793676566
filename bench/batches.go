package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/bench/traffic"
)

// runBatches compares the split stage with the same documents sent singly to the raw topic.
func (s *stage) runBatches(ctx context.Context) error {
	const leastRatio, mostRSS = 0.7, 256
	sizes := []int64{1, 50, 1000, 10_000}
	rates, memory := make([][]float64, len(sizes)), make([]float64, len(sizes))
	for n := range s.o.repeat {
		for i, size := range sizes {
			f, err := s.measureBatches(ctx, fmt.Sprintf("%s-b%d-%d", s.id, n, i), size)
			if err != nil {
				return fmt.Errorf("files of %d: %w", size, err)
			}
			say("files of %5d: %7.0f documents/s", size, f.PerSecond)
			rates[i], memory[i] = append(rates[i], f.PerSecond), max(memory[i], f.Peak)
		}
	}
	middle := func(i int) float64 { return slices.Sorted(slices.Values(rates[i]))[s.o.repeat/2] }
	for i, size := range sizes {
		fmt.Fprintf(os.Stdout, "files of %5d  %7.0f documents/s  %.2f  peak RSS %.0f MB\n", size, middle(i), middle(i)/middle(0), memory[i])
	}
	if middle(1) < leastRatio*middle(0) || slices.Max(memory) > mostRSS {
		return fmt.Errorf("files of 50 must reach %.1f of the first rate, and all must stay within %d MB", leastRatio, mostRSS)
	}
	return nil
}

func (s *stage) measureBatches(ctx context.Context, name string, size int64, env ...string) (figures, error) {
	raw := "raw-ingest." + name
	h, err := s.Install(ctx, s.plainHub(name, name, partitions, raw))
	if err != nil {
		return figures{}, err
	}
	defer h.Remove(ctx)
	if _, err := h.Program.Command(ctx, "init", "--split"); err != nil {
		return figures{}, err
	}
	topic := "intake." + raw
	if size == 1 {
		topic = raw
	}
	if err := s.sendBatches(ctx, topic, size); err != nil {
		return figures{}, err
	}
	s.checkpoint(ctx)

	began := time.Now() // with the start, because the split stage works ahead of the filter
	if err := h.Start("run", env...); err != nil {
		return figures{}, err
	}
	samples, err := h.Counting(s.o.messages).Watch(ctx, h.Process)
	if err != nil {
		return figures{}, err
	}
	f := figuresOf(samples)
	f.PerSecond = float64(s.o.messages) / time.Since(began).Seconds()
	if err := h.Process.Terminate(ctx); err != nil {
		return f, err
	}
	return f, checkVerdicts(ctx, h, s.o.messages, 0)
}

func (s *stage) sendBatches(ctx context.Context, topic string, size int64) error {
	cl, err := kgo.NewClient(append(s.Kafka.Opts(), kgo.ProducerBatchMaxBytes(int32(max(1<<20, 2*size*invoiceBytes))), kgo.MaxBufferedBytes(64<<20))...)
	if err != nil {
		return err
	}
	defer cl.Close()
	var sent kgo.FirstErrPromise
	for n := int64(0); n < s.o.messages; n += size {
		f := &s.flows[n/size%int64(len(s.flows))]
		cl.Produce(ctx, &kgo.Record{Topic: topic, Partition: f.Partition, Key: []byte(f.Scope), Value: invoiceFile(f, n, min(size, s.o.messages-n))}, sent.Promise())
	}
	return sent.Err()
}

const invoiceBytes = 2048

// invoiceFile has the invoices from first on, each with the lines of a purchase order.
func invoiceFile(f *traffic.Flow, first, count int64) []byte {
	order := traffic.X12(f, first, invoiceBytes)
	envelope, _, _ := bytes.Cut(order, []byte("ST*850"))
	file := bytes.Replace(envelope, []byte("GS*PO"), []byte("GS*IN"), 1)
	for i := range count {
		order = traffic.X12(f, first+i, invoiceBytes)
		lines := bytes.ReplaceAll(order[bytes.Index(order, []byte("PO1*1*")):bytes.LastIndex(order, []byte("SE*"))], []byte("PO1*"), []byte("IT1*"))
		file = fmt.Appendf(file, "ST*810*%04d~BIG*20261129*RE-%d~%sSE*%d*%04[1]d~", i+1, first+i+1, lines, bytes.Count(lines, []byte("~"))+3)
	}
	return fmt.Appendf(file, "GE*%d*%d~IEA*1*%09[2]d~", count, first+1)
}
