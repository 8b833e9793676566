//go:build tools

package cold_test

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"dedupledger/internal/core/docalias"
	"dedupledger/ledger"
)

const (
	drawnPartitions = 3
	drawnKeys       = 14 // so few that they come again within a batch
	drawnVersions   = 4

	ledgerClockScope = "t1:as2"
	recordClockScope = "t2:as2"
	bothClocksScope  = "t3:as2"
	erasedScope      = "gone:as2"
)

// drawnHistory draws the committed outputs of a topic's partitions.
type drawnHistory struct {
	*rand.Rand
	now       time.Time // when the outputs were written
	outputs   [drawnPartitions][]ledger.RecoveredOutput
	originals []ledger.RecoveredOutput
}

// drawHistory returns outputs from the 40 days before end, most of them from its last hours.
func drawHistory(seed uint64, end time.Time, outputs int) *drawnHistory {
	h := &drawnHistory{Rand: rand.New(rand.NewPCG(seed, 0))}
	for n := range outputs {
		left := outputs - n
		h.now = end.Add(-time.Duration(left) * time.Minute)
		if n < outputs/10 {
			h.now = h.now.Add(-40 * 24 * time.Hour)
		}
		h.add(int32(h.IntN(drawnPartitions)))
	}
	return h
}

func (h *drawnHistory) add(partition int32) {
	var o ledger.RecoveredOutput
	switch n := h.IntN(100); {
	case n < 30 || len(h.originals) == 0:
		o = h.original()
		h.originals = append(h.originals, o)
	case n < 90:
		o = h.duplicate()
	default:
		o = h.keyless()
	}

	var offset int64
	if earlier := h.outputs[partition]; len(earlier) > 0 {
		offset = earlier[len(earlier)-1].Origin.Offset + 1
	}
	if h.IntN(30) == 0 {
		offset += 2 // a gap
	}
	o.Origin = ledger.Origin{Ingress: ledger.IngressKafka, Topic: ledger.TopicID{1}, Partition: partition, Offset: offset}
	o.Bytes, o.Timestamp = h.Int64N(1000), h.now
	h.outputs[partition] = append(h.outputs[partition], o)
}

func (h *drawnHistory) original() ledger.RecoveredOutput {
	scope := oneOf(h.Rand, ledgerClockScope, ledgerClockScope, recordClockScope, bothClocksScope, erasedScope)
	n := h.IntN(drawnKeys)
	o := ledger.RecoveredOutput{
		Verdict: ledger.New, TenantFlow: scope, Key: ledger.Key{Scope: scope, Key: drawnKey(n)},
		SourceService: "gateway", FirstSeenAt: h.now, RecordTime: h.now.Add(-time.Second),
		ExpiresAt: h.now.Add(oneOf(h.Rand, time.Hour, 90*24*time.Hour)),
	}
	for _, alias := range []string{fmt.Sprint("as2:", h.IntN(drawnKeys)), fmt.Sprint("mail:", n)} {
		if h.IntN(2) == 0 {
			o.Aliases = append(o.Aliases, alias)
		}
	}

	if scope == recordClockScope || (scope == bothClocksScope && h.IntN(2) == 0) {
		o.WindowEnd = o.RecordTime.Add(3 * time.Hour)
		o.ExpiresAt = o.WindowEnd
	}
	if strings.HasPrefix(o.Key.Key, "file:") { // a copy that an answer has delivered
		o.Reason = ledger.ReasonFeedCounts
		o.Document = ledger.Document{Kind: docalias.CopyFile, Feed: "f1", Sender: "bank", Name: "a.csv", File: "00ff"}
	}
	h.setPayload(&o, 0)
	return o
}

func drawnKey(n int) string {
	return fmt.Sprintf([]string{"k%d", "document:A/B/INVOIC/%d//any@41", "file:%d"}[n%3], n)
}

// setPayload gives an output a version of its message, in one of two envelopes.
func (h *drawnHistory) setPayload(o *ledger.RecoveredOutput, version int) {
	envelope := h.IntN(2)
	o.Document.Envelope = fmt.Sprint("edifact:A/B/", envelope)
	o.HashMode, o.CanonicalSHA256 = "body", sha256.Sum256(fmt.Append(nil, o.Key.Key, version))
	o.PayloadSHA256 = sha256.Sum256(fmt.Append(nil, o.Key.Key, version, envelope))
}

// duplicate is usually a copy of a recent message, so that rows get more events than they keep.
func (h *drawnHistory) duplicate() ledger.RecoveredOutput {
	among := min(len(h.originals), oneOf(h.Rand, 2, 2, 10, len(h.originals)))
	o := h.originals[len(h.originals)-1-h.IntN(among)]
	o.Verdict = ledger.Seen
	o.Reason = oneOf(h.Rand, "", "", ledger.ReasonFeedRepeats)
	o.DuplicateNumber = h.Int64N(9)
	h.setPayload(&o, 0)

	if h.IntN(2) == 0 {
		o.Verdict = ledger.Drift
		o.Reason = oneOf(h.Rand, "correction", "correction", "hash.body", "hash.body", "hash.body",
			"drift.repeated", "drift.dropped", "drift.reverted", "drift.equal_file")
		h.setPayload(&o, h.IntN(drawnVersions))
	} else {
		o.HashMode = ""
	}
	o.Observed = o.Reason != "correction" && h.IntN(8) == 0

	if len(o.Aliases) > 0 && h.IntN(3) == 0 {
		o.Key.Key, o.Matched = "another", oneOf(h.Rand, o.Aliases...)
	}
	return o
}

func (h *drawnHistory) keyless() ledger.RecoveredOutput {
	o := oneOf(h.Rand,
		ledger.RecoveredOutput{Verdict: ledger.New}, // a Kafka tombstone
		ledger.RecoveredOutput{Verdict: ledger.Seen},
		ledger.RecoveredOutput{Verdict: ledger.Seen, Reason: ledger.ReasonFeedRepeats},
		ledger.RecoveredOutput{Verdict: ledger.Invalid, Reason: "key.missing", Sender: "bank"},
		ledger.RecoveredOutput{Verdict: ledger.Invalid, Reason: "key.missing", Observed: true},
	)
	o.TenantFlow = oneOf(h.Rand, ledgerClockScope, erasedScope, "")
	o.PayloadSHA256 = sha256.Sum256(fmt.Append(nil, h.IntN(drawnVersions)))
	return o
}

// batches cuts the outputs into batches, and mixes the partitions. Some batches come twice, as after a lost answer.
func (h *drawnHistory) batches() (all []ledger.RecoveryBatch) {
	left, next := h.outputs, [drawnPartitions]int64{}
	for slices.ContainsFunc(left[:], func(outputs []ledger.RecoveredOutput) bool { return len(outputs) > 0 }) {
		p := h.IntN(drawnPartitions)
		size := min(len(left[p]), oneOf(h.Rand, 1, 10, 60, 200))
		if size == 0 {
			continue
		}

		batch := ledger.RecoveryBatch{Partition: ledger.Partition{Topic: ledger.TopicID{1}, Partition: int32(p)}}
		batch.Recovered = left[p][:size]
		left[p] = left[p][size:]
		for _, o := range batch.Recovered {
			if o.Origin.Offset > next[p] {
				gap := ledger.Range{From: ledger.Position{Offset: next[p]}, To: ledger.Position{Offset: o.Origin.Offset}}
				batch.Gaps = append(batch.Gaps, gap)
			}
			next[p] = o.Origin.Offset + 1
		}
		batch.To = ledger.Position{Offset: next[p]}

		all = append(all, batch)
		if h.IntN(5) == 0 {
			all = append(all, batch)
		}
	}
	return all
}

// sentAgain returns records like some of the outputs, for a filter that has not noticed the loss.
func (h *drawnHistory) sentAgain(from int64, n int) (records []rec) {
	for i := range int64(n) {
		o := h.originals[len(h.originals)-1-h.IntN(min(len(h.originals), 20))]
		records = append(records, rec{
			offset: from + i, scope: o.TenantFlow, key: o.Key.Key, aliases: o.Aliases, onDrift: ledger.DriftPass,
			payload: fmt.Sprint(i), mode: "body", canon: fmt.Sprint(o.Key.Key, h.IntN(drawnVersions)),
			window: 3 * time.Hour, time: h.now, timed: o.TenantFlow == recordClockScope,
		})
	}
	return records
}
