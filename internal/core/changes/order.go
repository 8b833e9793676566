package changes

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// Order keeps a partition's rows from ending outdated when the ledger lacks an old change:
//
//	change 1 is before the filter's first record, or its window has ended; change 2 passes
//	the connector restarts and repeats both
//	1 passes, so 2 must pass again
//
// Once a run of the connector has had a change pass, its repeats of later changes get keys of
// their own. It must be later ones, because a task can also restart within a run.
type Order struct {
	run     string
	passing bool
	after   *kgo.Record // the last change that passed under its usual key; nil if any repeat is later
	deleted string      // the usual key of the last delete that passed again
}

// InOrder reports whether Order takes a record whose key a Stream has completed.
func InOrder(rec *kgo.Record, r *ledger.Registration) bool {
	if !Concerns(r) || !hasPrefix(r, scheme) || hasPrefix(r, snapshot) {
		return false
	}
	if hasPrefix(r, message) && r.LogPosition != 0 { // it outdates no row, and its time may be that of its reading
		return false
	}
	run, _ := topics.Last(rec.Headers, headerRun)
	return len(run) > 0
}

// KeyAgain returns the key under which a repeat passes.
func KeyAgain(rec *kgo.Record, r *ledger.Registration) ledger.Key {
	run, _ := topics.Last(rec.Headers, headerRun)
	key := r.Keys[0]
	key.Key = derive(key.Key, string(run))
	return key
}

// Add takes the next record. repeat says that its key is live with other bytes, so that it is
// neither a redelivery nor a producer's retry. document returns a record's value as JSON.
func (o *Order) Add(rec *kgo.Record, r *ledger.Registration, repeat bool, document func(*kgo.Record) []byte) {
	o.enter(rec)
	switch key := r.Keys[0].Key; {
	case IsTombstone(r) && o.deleted == deletion+key[len(tombstone):]:
		r.Keys[0] = KeyAgain(rec, r)
	case IsTombstone(r) || !repeat:
		o.Passed(rec, r, false)
	case o.passing && (o.after == nil || slices.Compare(positionOf(document(rec)), positionOf(document(o.after))) > 0):
		o.Passed(rec, r, true)
		r.Keys[0] = KeyAgain(rec, r)
	}
}

// Passed notes a record that has passed under its usual key, or under KeyAgain.
func (o *Order) Passed(rec *kgo.Record, r *ledger.Registration, again bool) {
	o.enter(rec)
	switch key := r.Keys[0].Key; {
	case again && hasPrefix(r, deletion):
		o.passing, o.after, o.deleted = true, nil, key
	case again, IsTombstone(r) && key == LoneKey(r.Origin):
		o.passing, o.after = true, nil
	case !IsTombstone(r):
		o.passing, o.after = true, rec
	}
}

// Detach copies the record that o keeps, which would keep its whole fetch in memory.
func (o *Order) Detach() {
	if rec := o.after; rec != nil {
		o.after = &kgo.Record{Topic: rec.Topic, Key: bytes.Clone(rec.Key), Value: bytes.Clone(rec.Value)}
		for _, h := range rec.Headers {
			o.after.Headers = append(o.after.Headers, kgo.RecordHeader{Key: strings.Clone(h.Key), Value: bytes.Clone(h.Value)})
		}
	}
}

func (o *Order) enter(rec *kgo.Record) {
	if run, _ := topics.Last(rec.Headers, headerRun); string(run) != o.run {
		*o = Order{run: string(run)}
	}
}

// positionOf returns the commit time, and then the place in the log as far as it is a number.
func positionOf(document []byte) []int64 {
	type event struct {
		Source struct {
			Time               int64 `json:"ts_ms"`
			LSN, Ord, Pos, Row int64
		}
	}
	var e struct {
		event
		Payload *event
	}
	_ = json.Unmarshal(document[max(0, bytes.IndexByte(document, '{')):], &e) // a field of another type stays 0
	s := cmp.Or(e.Payload, &e.event).Source
	return []int64{s.Time, s.LSN, s.Ord, s.Pos, s.Row}
}

// Topic applies Stream and Order for a reader that judges one record at a time, from the first on.
type Topic map[int32]*partition

type partition struct {
	stream *Stream
	order  Order
}

// Add completes the key of the next record. See [Order.Add] for repeat and document.
func (t Topic) Add(rec *kgo.Record, r *ledger.Registration, repeat func(*ledger.Registration) bool, document func(*kgo.Record) []byte) {
	p := t[rec.Partition]
	if p == nil {
		p = &partition{stream: From(0)}
		t[rec.Partition] = p
	}
	if p.stream.Add(rec, r); InOrder(rec, r) {
		if p.order.Add(rec, r, repeat(r), document); p.order.after == rec {
			p.order.Detach()
		}
	}
}
