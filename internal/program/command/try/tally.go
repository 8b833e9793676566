package try

import (
	"cmp"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/review"
	"dedupledger/internal/feature/memledger"
	"dedupledger/ledger"
	"dedupledger/topics"
)

const maxRepeated = 10

// tally counts the verdicts under one configuration.
type tally struct {
	verdicts [ledger.Invalid + 1]int64
	outcomes review.OutcomeCounts
	reasons  []Reason // few: the codes are a fixed set
	repeated []repeated
	delays   histogram
}

// repeated is one of the rows with the most duplicates.
type repeated struct {
	row     *memledger.Tally
	key     ledger.Key
	example topics.RecordAddress
}

func address(rec *kgo.Record) topics.RecordAddress {
	return topics.RecordAddress{Topic: rec.Topic, Partition: rec.Partition, Offset: rec.Offset}
}

func (t *tally) count(v *verdict, rec *kgo.Record) {
	t.verdicts[v.Verdict]++
	t.outcomes[ledger.OutcomeOf(v.Verdict, v.reason)]++
	if v.reason == "" {
		return
	}
	name := v.String()
	for i := range t.reasons {
		if r := &t.reasons[i]; r.Code == v.reason && r.Verdict == name {
			r.Records++
			return
		}
	}
	t.reasons = append(t.reasons, Reason{Code: v.reason, Verdict: name, Records: 1, Example: address(rec).String(), Advice: advice(v.reason)})
}

// duplicate counts a copy on the first row of its key.
func (t *tally) duplicate(r *memledger.Tally, key *ledger.Key, rec *kgo.Record, v ledger.Verdict) {
	if r.Duplicates++; v == ledger.Drift {
		r.Drift++
	}
	t.rank(r, key, rec)
}

// repeat notes how long after its key's first record a record came. It returns the window if
// the record is NEW because of it, or would be if it were filtered as it arrived.
func (t *tally) repeat(first *memledger.Tally, r *ledger.Registration, rec *kgo.Record, v ledger.Verdict) (pastWindow time.Duration) {
	ms, known := delay(first, rec.Timestamp.UnixMilli())
	if !known {
		return 0
	}
	window := r.Keys[0].Window
	late := v == ledger.New || !r.RecordClock && ms >= window.Milliseconds()
	if t.delays.add(ms, late); !late {
		return 0
	}
	return window
}

// rank keeps the rows with the most duplicates. The list is exact, because counts grow by one.
func (t *tally) rank(r *memledger.Tally, key *ledger.Key, rec *kgo.Record) {
	least := 0
	for i := range t.repeated {
		if t.repeated[i].row == r {
			return
		}
		if t.repeated[i].row.Duplicates < t.repeated[least].row.Duplicates {
			least = i
		}
	}
	switch entry := (repeated{r, *key, address(rec)}); {
	case len(t.repeated) < maxRepeated:
		t.repeated = append(t.repeated, entry)
	case r.Duplicates > t.repeated[least].row.Duplicates:
		t.repeated[least] = entry
	}
}

func (t *tally) report() Outcome {
	o := Outcome{
		Verdicts: Verdicts{New: t.verdicts[ledger.New], Seen: t.verdicts[ledger.Seen], Drift: t.verdicts[ledger.Drift], Invalid: t.verdicts[ledger.Invalid]},
		Reasons:  append([]Reason{}, t.reasons...), Repeated: []Repeated{}, Delays: t.delays.report(), Outcomes: t.outcomes.Outcomes(),
	}
	slices.SortFunc(o.Reasons, func(a, b Reason) int { return cmp.Or(cmp.Compare(b.Records, a.Records), cmp.Compare(a.Code, b.Code)) })
	for _, r := range t.repeated {
		o.Repeated = append(o.Repeated, Repeated{
			Scope: r.key.Scope, Key: r.key.Key, Duplicates: int64(r.row.Duplicates), Drift: int64(r.row.Drift), Example: r.example.String(),
		})
	}
	slices.SortFunc(o.Repeated, func(a, b Repeated) int {
		return cmp.Or(cmp.Compare(b.Duplicates, a.Duplicates), cmp.Compare(a.Key, b.Key))
	})
	return o
}

// delay notes a duplicate's timestamp and returns its distance from the original, in
// milliseconds. Partitions are not read in time order, so the duplicate may be the older one.
func delay(r *memledger.Tally, at int64) (ms int64, known bool) {
	if at < 0 || r.First < 0 { // Kafka's "no timestamp"
		return 0, false
	}
	if at < r.First {
		r.First = at
		return r.Last - at, true
	}
	r.Last = max(r.Last, at)
	return at - r.First, true
}
