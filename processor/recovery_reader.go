package processor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/kafkarange"
	"dedupledger/ledger"
)

// Buffered record counts at which an output partition is paused and resumed.
const (
	readerPause  = 4000
	readerResume = 1000
)

const readerFetch = 4 << 20 // bytes that a reader buffers per broker

// errReaderSilent means that records exist but could not be read in time. The reader
// gives up, so that another recovery can run.
var errReaderSilent = errors.New("reading the outputs timed out: a transaction on an output topic is hanging; `dedup topics hanging` finds it and `dedup topics hanging --end` ends it")

// stream buffers one output partition for the merge.
type stream struct {
	topicPartition
	next    int64 // next offset to be seen, control records included
	target  int64 // high watermark at the start of reading
	waiting []recoveredOutput

	stored int64  // the offset that reading should have started at
	gone   string // describes the records after it that retention has deleted, or ""
}

func (st *stream) done() bool { return st.next >= st.target }

// outputReader returns the committed outputs of one raw partition in raw offset
// order. Each output partition is already in that order, so it merges them. It
// reads with read_committed up to the initial high watermarks, which makes it wait
// for earlier open transactions.
type outputReader struct {
	log     *kafkarange.Reader
	streams map[topicPartition]*stream
	keep    func(*kgo.Record) (recoveredOutput, bool)
}

// openReader starts at the offsets in begin, or 0 where absent. If retention has passed
// one, it starts at the log start; see gone.
func (p *Processor) openReader(ctx context.Context, adm *kadm.Client, begin ledger.Outputs, of []topicPartition, keep func(*kgo.Record) (recoveredOutput, bool)) (*outputReader, error) {
	names := topicsOf(of)
	first, err := adm.ListStartOffsets(ctx, names...)
	if err != nil {
		return nil, fmt.Errorf("listing output starts: %w", err)
	}
	last, err := adm.ListEndOffsets(ctx, names...)
	if err != nil {
		return nil, fmt.Errorf("listing output ends: %w", err)
	}
	r := &outputReader{streams: map[topicPartition]*stream{}, keep: keep}
	var ranges []kafkarange.Range
	for _, w := range of {
		lo, ok := first.Lookup(w.topic, w.partition)
		hi, ok2 := last.Lookup(w.topic, w.partition)
		if !ok || !ok2 || lo.Err != nil || hi.Err != nil {
			return nil, fmt.Errorf("output %s/%d: the broker returned no offsets", w.topic, w.partition)
		}
		unread, gone := kafkarange.OutputsAfter(w.span(lo.Offset, hi.Offset), begin[w.topic][w.partition])
		r.streams[w] = &stream{topicPartition: w, next: unread.From, target: unread.To, stored: begin[w.topic][w.partition], gone: gone}
		ranges = append(ranges, unread)
	}
	if r.log, err = p.openRanges(ranges...); err != nil {
		return nil, fmt.Errorf("opening the reader of outputs: %w", err)
	}
	return r, nil
}

// gone returns errOutputsGone if retention has deleted unread records of the topic, or with ""
// of any topic.
func (r *outputReader) gone(topic string) error {
	var what string
	for _, st := range r.streams {
		if topic == "" || st.topic == topic {
			what = max(what, st.gone) // the same one each time
		}
	}
	if what == "" {
		return nil
	}
	return fmt.Errorf("%w: %s", errOutputsGone, what)
}

// dismissGone notes that the deleted records included no output of the raw partition.
func (r *outputReader) dismissGone() {
	for _, st := range r.streams {
		st.gone = ""
	}
}

func (w topicPartition) span(from, to int64) kafkarange.Range {
	return kafkarange.Range{Topic: w.topic, Partition: w.partition, From: from, To: to}
}

// openRanges opens a read_committed reader for a recovery.
func (p *Processor) openRanges(ranges ...kafkarange.Range) (*kafkarange.Reader, error) {
	client := slices.Concat(p.budget.Options(), []kgo.Opt{
		kgo.SeedBrokers(p.cfg.Brokers...),
		kgo.ClientID(p.cfg.Group + "-learning"),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.FetchMaxBytes(min(p.cfg.FetchMax, readerFetch)),
		kgo.FetchMaxPartitionBytes(min(p.cfg.FetchMax, 1<<20)),
		kgo.FetchMaxWait(250 * time.Millisecond),
	}, p.cfg.ClientOptions)
	return kafkarange.Open(ranges, kafkarange.Options{Client: client, Silence: p.cfg.readerSilence, Silent: errReaderSilent})
}

func topicsOf(of []topicPartition) []string {
	var names []string
	seen := map[string]bool{}
	for _, w := range of {
		if !seen[w.topic] {
			seen[w.topic] = true
			names = append(names, w.topic)
		}
	}
	return names
}

// next returns the unread output with the lowest raw offset, or false at the end.
func (r *outputReader) next(ctx context.Context) (recoveredOutput, bool, error) {
	for {
		var low *stream
		starved := false
		for _, st := range r.streams {
			if len(st.waiting) == 0 {
				starved = starved || !st.done()
				continue
			}
			if low == nil || st.waiting[0].before(&low.waiting[0]) {
				low = st
			}
		}
		switch {
		case starved:
			if err := r.fill(ctx); err != nil {
				return recoveredOutput{}, false, err
			}
		case low == nil:
			return recoveredOutput{}, false, nil
		default:
			t := low.waiting[0]
			low.waiting = low.waiting[1:]
			return t, true, nil
		}
	}
}

// fill polls once and keeps a stream that is far ahead from filling memory.
func (r *outputReader) fill(ctx context.Context) error {
	for _, st := range r.streams {
		if n := len(st.waiting); n > readerPause || n < readerResume {
			r.log.Pause(st.topic, st.partition, n > readerPause)
		}
	}
	records, err := r.log.Poll(ctx)
	if err != nil {
		return err
	}
	for _, rec := range records {
		if t, ok := r.keep(rec); ok {
			st := r.streams[topicPartition{rec.Topic, rec.Partition}]
			t.at = rec.Offset
			st.waiting = append(st.waiting, t)
		}
	}
	for _, st := range r.streams {
		st.next = r.log.Next(st.topic, st.partition)
	}
	return nil
}

// ends returns the output offsets up to which next has returned everything.
func (r *outputReader) ends() ledger.Outputs {
	o := ledger.Outputs{}
	for _, st := range r.streams {
		if o[st.topic] == nil {
			o[st.topic] = map[int32]int64{}
		}
		at := st.next
		if st.gone != "" { // a later recovery must see the loss too
			at = st.stored
		} else if len(st.waiting) > 0 {
			at = st.waiting[0].at
		}
		o[st.topic][st.partition] = at
	}
	return o
}

func (r *outputReader) close() { r.log.Close() }
