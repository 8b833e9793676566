package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"iter"
	"math/rand/v2"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/bench/traffic"
	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

const (
	baseWorkload = "base"
	killWorkload = "kill"
	resendReach  = 5000 // a resend repeats one of the last so many messages

	syntaxX12      = "X12"
	syntaxUBL      = "UBL"
	syntaxInvoices = "X12 invoices"
	syntaxINVOIC   = "EDIFACT invoices"
)

var channels = strings.Split(rules.DefaultChannels, ",")

// workload describes the content of the raw topics.
type workload struct {
	name    string
	records int64
	size    int   // of a value, in bytes
	resends int64 // in every ten records
	scopes  int64
	topics  int32 // that share the partitions, each with all scopes; 0 means one
	extract bool  // there is no dedup-key header; the key is in the EDIFACT envelope
	kills   int64
	alone   bool   // only builds of the filter run
	format  string // of a topic with a fixed scope, whose key is a field of the value
	alias   bool   // the flows have aliases: [document]
	syntax  string // of a hub's documents, if it is not EDIFACT

	once      bool  // the second half of the records repeats the first
	oneTenant bool  // the scopes are its channels
	named     bool  // each record has a file name
	months    int64 // of the ledger that are filled beforehand

	recordClock bool   // the flow has window_clock: record
	listed      bool   // the topic's ID is in topics.ids, and each scope is a customer
	tenant      string // the tenant in the working tree's entry; other builds read the record key
	unlisted    bool   // the working tree has entries in topics.ids, but none for this topic
}

func allWorkloads(base, kill, other int64) []workload {
	return []workload{
		{name: baseWorkload, records: base, size: valueSize, resends: 1, scopes: scopes},
		{name: "resends", records: base, size: valueSize, resends: 9, scopes: scopes},
		{name: killWorkload, records: kill, size: valueSize, resends: 1, scopes: scopes, kills: 3},
		{name: "hub", records: base, size: valueSize, resends: 1, scopes: 24, topics: 2},
		{name: "edifact", records: other, size: 2048, resends: 1, scopes: scopes, extract: true},
		{name: "onescope", records: other, size: valueSize, resends: 1, scopes: 1},
		{name: "scopes", records: other, size: valueSize, resends: 1, scopes: 10_000},
		{name: "tenants", records: other, size: valueSize, resends: 1, scopes: 2000},
		{name: "once", records: other, size: valueSize, resends: 5, scopes: scopes, once: true},
		{name: "large", records: other / 30, size: 100_000, resends: 1, scopes: scopes, alone: true},
		{name: "topic", records: base, size: valueSize, resends: 1, scopes: 1, alone: true, format: formatJSON},
		{name: "clock", records: base, size: valueSize, resends: 1, scopes: 1, alone: true, format: formatJSON, recordClock: true},
		{name: "avro", records: base, size: valueSize, resends: 1, scopes: 1, alone: true, format: formatAvro},
		{name: "debezium", records: base, size: valueSize, resends: 1, scopes: 1, alone: true, format: formatDebezium},
	}
}

func (w workload) String() string {
	spread, key := thousands(float64(w.scopes))+" scopes", "key in a header"
	if w.scopes == 1 {
		spread = "one scope"
	}
	if w.once {
		spread = "each key resent once, " + spread
	}
	if w.oneTenant {
		spread += " of one tenant"
	}
	if w.topics > 1 {
		spread += fmt.Sprintf(", each on %d topics", w.topics)
	}
	if w.extract {
		key = "key extracted from " + cmp.Or(w.syntax, "EDIFACT")
	}
	if w.alias {
		key += ", the document's number as an alias"
	}
	if w.format != "" {
		key = "key in a field, encoded as " + w.format
	}
	if w.format != "" && w.scopes == 1 {
		spread = "one scope on all partitions"
	}
	if w.format == formatDebezium {
		key = "key from a Debezium change event"
	}
	if w.recordClock {
		key += ", on the records' clock"
	}
	if w.tenant != "" {
		key += ", tenant in " + w.tenant
	}
	return fmt.Sprintf("%s records of %d B, %d %% resends, %s, %s", thousands(float64(w.records)), w.size, 10*w.resends, spread, key)
}

// partitions is the count of each topic.
func (w workload) partitions() int32 { return partitions / max(1, w.topics) }

// topicNames returns the workload's topics, given the name of the first.
func (w workload) topicNames(first string) []string {
	names := []string{first}
	for n := 2; n <= int(w.topics); n++ {
		names = append(names, fmt.Sprint(first, "-", n))
	}
	return names
}

// numbers yields each record's message number. New messages count up from 0.
func (w workload) numbers() iter.Seq[int64] {
	return func(yield func(int64) bool) {
		rng := rand.New(rand.NewPCG(1, 1))
		var next int64
		for i := range w.records {
			n := next
			switch {
			case w.once:
				n = i % ((w.records + 1) / 2)
			case i%10 < 10-w.resends:
				next++
			default:
				n -= 1 + rng.Int64N(min(next, resendReach))
			}
			if !yield(n) {
				return
			}
		}
	}
}

// record builds message n. Its record key is its scope.
func (w workload) record(flows []traffic.Flow, n int64) *kgo.Record {
	if w.format == formatDebezium {
		return w.change(n)
	}
	if w.listed {
		return w.tenantsOrder(n)
	}
	if w.format != "" {
		return w.order(n, fmt.Sprint("cust-", n%customers))
	}

	flow := &flows[n%w.scopes%scopes]
	document := traffic.Interchange
	switch w.syntax {
	case syntaxX12:
		document = traffic.X12
	case syntaxUBL:
		document = traffic.UBL
	case syntaxINVOIC:
		document = traffic.Invoice
	case syntaxInvoices:
		document = func(f *traffic.Flow, n int64, size int) []byte {
			return fmt.Appendf(nil, "%-*s", size, invoiceFile(f, n, 1))
		}
	}
	r := &kgo.Record{Key: []byte(flow.Scope), Value: document(flow, n, w.size)}
	if w.scopes > scopes {
		r.Key = fmt.Appendf(nil, "tenant%d:edifact", n%w.scopes)
	}
	if w.oneTenant {
		r.Key = []byte("tenant0:" + channels[n%w.scopes])
	}
	r.Partition = topics.Partition(r.Key, 0, 0, w.partitions())
	if !w.extract {
		r.Headers = []kgo.RecordHeader{{Key: topics.HeaderKey, Value: fmt.Appendf(nil, "order-%013d", n)}}
	} else if w.named {
		r.Headers = []kgo.RecordHeader{{Key: "CamelFileName", Value: fmt.Appendf(nil, "inbox/ORDERS_%013d.edi", n)}}
	}
	return r
}

// numberOf returns the message number in a value's trailer, or -1.
func numberOf(value []byte) int64 {
	digits := bytes.TrimRight(value[bytes.LastIndexByte(value, 'B')+1:], `'"}`)
	n, err := strconv.ParseInt(string(digits), 10, 64)
	if err != nil {
		return -1
	}
	return n
}

func checksum(r *kgo.Record) uint32 {
	return crc32.Update(crc32.ChecksumIEEE(r.Key), crc32.IEEETable, r.Value)
}

// fillWorkload fills the raw topics and returns each distinct message's checksum. A resend
// may arrive on another topic than its original.
func (s *stage) fillWorkload(ctx context.Context, w workload) (sums []uint32, err error) {
	say("producing %s", w)
	var first kgo.FirstErrPromise
	raw, rng := w.topicNames(s.raw), rand.New(rand.NewPCG(2, 2))
	for n := range w.numbers() {
		r := w.record(s.flows, n)
		r.Topic = raw[rng.IntN(len(raw))]
		if n == int64(len(sums)) {
			sums = append(sums, checksum(r))
		} else if w.format == formatDebezium {
			r.Value = restarted(r.Value)
		}
		s.Kafka.Produce(ctx, r, first.Promise())
	}
	if err := errors.Join(s.Kafka.Flush(ctx), first.Err()); err != nil {
		return nil, fmt.Errorf("producing to %s: %w", s.raw, err)
	}
	return sums, nil
}
