package processor

import (
	"iter"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// item is one polled record. Its registration, decoding and result point into the batch.
type item struct {
	part *part
	rec  *kgo.Record
	reg  *ledger.Registration

	decoded *topics.Decoded

	res     *ledger.Result
	verdict ledger.Verdict
	reason  string

	judgedAt time.Time // by PostgreSQL's clock
}

// observed reports whether the record goes to clean only because its flow is in
// observe mode.
func (it *item) observed() bool {
	return it.decoded.Observe && observes(it.verdict, it.reason) && !it.correction()
}

// correction reports whether the record goes to clean as a new payload of a known key.
func (it *item) correction() bool { return ledger.IsCorrection(it.verdict, it.reason) }

// end returns the position after the record.
func (it *item) end() ledger.Position { return it.reg.Origin.Next() }

// batch holds the records of one Kafka transaction. A session reuses its batch, so
// callers must not retain any part of it.
type batch struct {
	items   []item
	records []topics.Decoded      // parallel to items
	regs    []ledger.Registration // parallel to items
	results []ledger.Result       // parallel to items; set by register
	keys    []ledger.Key          // parallel to items; backing store for keys without aliases

	bytes   int64 // of the records
	backlog bool  // the poll left records behind
	// passed is each partition's Cursor.Passed after the poll. A later poll moves that on.
	passed   map[*part]ledger.Position
	decoding *decoding // in the background

	clock                                  ledger.Clock // from the first answer, so cache entries never outlive their rows
	polled, decoded, registered, committed time.Time
	checkFirst                             bool // a record has several keys or window_clock: record; see checkAliases
	completed                              bool // see completeChanges
	confirmed                              bool // the commit is known to have succeeded
}

// reset empties the batch and allocates for n records. The slices must not grow
// later, because items point into them.
func (b *batch) reset(n int) {
	items, regs, results, keys := b.items, b.regs, b.results, b.keys
	records := b.records
	if cap(items) < n {
		records = make([]topics.Decoded, 0, n)
		items, regs = make([]item, 0, n), make([]ledger.Registration, 0, n)
		results, keys = make([]ledger.Result, 0, n), make([]ledger.Key, 0, n)
	}
	// Release the previous batch's records, which may be large.
	clear(items)
	clear(records)
	clear(regs)
	clear(results)
	clear(keys)
	*b = batch{items: items[:0], records: records[:0], regs: regs[:0], results: results[:0], keys: keys[:0], polled: time.Now()}
}

// add appends a record with an empty registration.
func (b *batch) add(p *part, rec *kgo.Record) *item {
	n := len(b.items)
	b.regs, b.results, b.keys = b.regs[:n+1], b.results[:n+1], b.keys[:n+1]
	b.regs[n].Keys = b.keys[n : n : n+1]
	b.records = append(b.records, topics.Decoded{Record: rec, Registration: &b.regs[n]})
	b.items = append(b.items, item{part: p, rec: rec, decoded: &b.records[n], reg: &b.regs[n], res: &b.results[n]})
	return &b.items[n]
}

// ends returns the position after the last record of each partition.
func (b *batch) ends() map[*part]ledger.Position {
	m := make(map[*part]ledger.Position, 8)
	for _, run := range runs(b.items) {
		m[run[0].part] = run[len(run)-1].end()
	}
	return m
}

// outputEnds returns the offsets after each partition's produced outputs.
func (b *batch) outputEnds(outs []*kgo.Record) map[*part]ledger.Outputs {
	ends := make(map[*part]ledger.Outputs, 8)
	for from, run := range runs(b.items) {
		o := ends[run[0].part]
		if o == nil {
			o = ledger.Outputs{}
			ends[run[0].part] = o
		}
		for out := range lastOfRuns(outs[from : from+len(run)]) {
			if o[out.Topic] == nil {
				o[out.Topic] = map[int32]int64{}
			}
			o[out.Topic][out.Partition] = max(o[out.Topic][out.Partition], out.Offset+1)
		}
	}
	return ends
}

// runs yields each run of adjacent items of one partition, with its first index.
// Runs are long, so this saves most map lookups.
func runs(items []item) iter.Seq2[int, []item] {
	return func(yield func(int, []item) bool) {
		from := 0
		for to := 1; to <= len(items); to++ {
			if to < len(items) && items[to].part == items[from].part {
				continue
			}
			if !yield(from, items[from:to]) {
				return
			}
			from = to
		}
	}
}

// lastOfRuns yields the last of each run of adjacent outputs to one partition.
func lastOfRuns(outs []*kgo.Record) iter.Seq[*kgo.Record] {
	return func(yield func(*kgo.Record) bool) {
		for i, r := range outs {
			last := i+1 == len(outs) || outs[i+1].Partition != r.Partition || outs[i+1].Topic != r.Topic
			if last && !yield(r) {
				return
			}
		}
	}
}

// chunk builds the ledger request for items[from:to], with a position update for
// each partition.
func (b *batch) chunk(from, to int) (*ledger.Chunk, []*part) {
	items := b.items[from:to]
	c := &ledger.Chunk{Ingress: ledger.IngressKafka, Registrations: b.regs[from:to:to], Into: b.results[from:to:to]}
	var parts []*part
	index := make(map[*part]int, 4)
	for _, run := range runs(items) {
		it := &run[len(run)-1]
		n, ok := index[it.part]
		if !ok {
			n = len(parts)
			index[it.part] = n
			parts = append(parts, it.part)
			c.Advances = append(c.Advances, it.part.advance(it.end()))
		}
		c.Advances[n].NewD = c.Advances[n].NewD.Max(it.end())
	}
	return c, parts
}

// addressOf formats a record's address for logs.
func addressOf(it *item) string {
	return topics.RecordAddress{Topic: it.part.topic, Partition: it.part.partition, Offset: it.rec.Offset}.String()
}
