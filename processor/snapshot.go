package processor

import (
	"github.com/google/uuid"

	"dedupledger/internal/core/kafkarange"
	"dedupledger/ledger"
)

// Snapshot is the state of one raw partition in Kafka and PostgreSQL. `dedup
// doctor` uses it to predict what the filter would do.
type Snapshot struct {
	Ledger    uuid.UUID
	Partition ledger.Partition
	Topic     string
	Clean     string // its clean topic; if empty, every output counts as that
	// Offset, Epoch and Metadata are the group's committed offset. Offset is -1 if
	// there is none.
	Offset   int64
	Epoch    int32
	Metadata string
	Row      *ledger.PositionRow // nil if there is no row
	// Counts maps the raw topic and its outputs to their partition counts.
	Counts map[string]int32
	// Log returns the start and end offsets of an output partition, if known.
	Log func(topic string, partition int32) (start, end int64, known bool)
}

// PartitionState is the result of the start rule (ARCHITECTURE §4).
type PartitionState struct {
	Found bool // the group has an offset
	Ours  bool // the filter committed that offset
	// Recovers is true if recovery from the outputs must run before consuming.
	Recovers bool
	From     ledger.Position // where recovery begins, or zero
	At       ledger.Position // where consuming starts; a lower bound with Recovers; may be zero without a row
	Gone     string          // describes deleted outputs that recovery needs, or ""
	// OtherLedger is true if there is no row and the offset belongs to another ledger.
	OtherLedger bool
}

// State applies the start rule. It has no side effects.
func (p *Snapshot) State() PartitionState {
	g := judgeOffset(p.Ledger, p.Partition.Topic, p.Offset, p.Epoch, p.Metadata)
	st := decideStart(g, p.Row)
	s := PartitionState{Found: g.found, Ours: g.ours, From: st.from, At: st.at, OtherLedger: st.kind == openRefused}
	outs := ledger.Outputs{}
	switch st.kind {
	case startRecover, startVerify:
		s.Recovers = true
		outs = p.Row.Outputs
		s.At = st.at.Max(st.from)
	case openRecover:
		s.Recovers = true
	default: // consumed at once
	}
	if s.Recovers {
		s.Gone = p.gone(outs, st)
	}
	return s
}

// gone describes the first needed output that retention has deleted. With an exact end of the
// range, only a recovery can tell whether it needs deleted duplicates or dead letters.
func (p *Snapshot) gone(outs ledger.Outputs, st start) string {
	_, rawEnd, rawKnown := p.Log(p.Topic, p.Partition.Partition)
	verifies := st.kind == startVerify
	neverHadRecords := verifies && rawKnown && rawEnd == 0 && p.Row.Decided.Offset == 0
	if neverHadRecords {
		return ""
	}

	nothingToVerify := rawKnown && rawEnd == st.from.Offset
	endIsExact := !verifies || nothingToVerify
	onlyClean := p.Clean != "" && endIsExact
	for _, w := range recoveryPartitions(topicPartition{p.Topic, p.Partition.Partition}, p.Counts, outs) {
		start, end, known := p.Log(w.topic, w.partition)
		_, gone := kafkarange.OutputsAfter(w.span(start, end), outs[w.topic][w.partition])
		needed := w.topic == p.Clean || !onlyClean
		if known && needed && gone != "" {
			return gone
		}
	}
	return ""
}
