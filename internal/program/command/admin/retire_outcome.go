package admin

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// outcome collects what became of a partition's records between its committed and
// decided offsets.
type outcome struct {
	state ledger.PartitionState
	clean string          // its clean topic, or "" if the configuration no longer routes it
	rows  []ledger.Orphan // the live rows in that range
	found []ledger.Position
	// earlier holds the clean partitions with an output from before the range. Outputs
	// are ordered, so retention has deleted none of the range there.
	earlier map[int32]bool
	// cleanEnd is the position after the last record found in clean.
	cleanEnd ledger.Position
	// lagging is true if clean lacks committed messages. The range then starts at cleanEnd.
	lagging bool
}

// add notes an output if it proves that it came from this topic ID, and reports whether it does.
func (c *outcome) add(o *topics.Output, partition int32) bool {
	id, w, d := c.state.Partition.Topic, c.state.W, c.state.D
	if o.Released || o.ReplayID != "" || !o.MayBeFrom(c.state.Topic, id) {
		return false
	}
	epoch, inClean := o.Epoch(id, 0, d.Epoch)
	if !inClean {
		if o.TopicID != id || w.Epoch != d.Epoch {
			return o.TopicID == id
		}
		epoch = d.Epoch
	}
	at := ledger.Position{Epoch: epoch, Offset: o.Origin.Offset}
	if inClean {
		c.cleanEnd = c.cleanEnd.Max(ledger.Position{Epoch: epoch, Offset: at.Offset + 1})
	}
	switch {
	case at.Less(w) && inClean:
		c.earlier[partition] = true
	case !at.Less(w) && at.Less(d):
		c.found = append(c.found, at)
	}
	return true
}

// complete reports whether older outputs cannot change the result.
func (c *outcome) complete() bool { return c.reachesBack() || len(c.gaps()) == 0 }

// reachesBack reports whether all clean outputs went to one partition, and the search
// has passed the start of the range there.
func (c *outcome) reachesBack() bool {
	outs := c.state.Outputs
	count := outs[c.clean][ledger.OutputCount]
	onePartition := count > 0 && count == outs[c.state.Topic][ledger.OutputCount]
	return onePartition && c.earlier[c.state.Partition.Partition]
}

// gaps returns the range after the last output, and any range between two outputs
// that has a row. A mirror copies each partition at its own pace, so the outputs that
// it has need not be contiguous.
func (c *outcome) gaps() (gaps []ledger.Range) {
	slices.SortFunc(c.found, func(a, b ledger.Position) int {
		return cmp.Or(cmp.Compare(a.Epoch, b.Epoch), cmp.Compare(a.Offset, b.Offset))
	})
	from := c.state.W
	if c.lagging {
		from = c.cleanEnd
	}
	for _, at := range c.found {
		if between := (ledger.Range{From: from, To: at}); from.Less(at) && len(c.rowsIn(between)) > 0 {
			gaps = append(gaps, between)
		}
		from = ledger.Position{Epoch: at.Epoch, Offset: at.Offset + 1}
	}
	if from.Less(c.state.D) {
		gaps = append(gaps, ledger.Range{From: from, To: c.state.D})
	}
	return gaps
}

func (c *outcome) rowsIn(r ledger.Range) (rows []ledger.Orphan) {
	for i := range c.rows {
		if r.Contains(c.rows[i].Origin.At()) {
			rows = append(rows, c.rows[i])
		}
	}
	return rows
}

// doubt says why a missing output may have been committed after all, or returns "".
func (c *outcome) doubt(logs outputLogs) string {
	if c.lagging {
		return fmt.Sprintf("those before %d were committed but are missing from this cluster's clean topic, so only the old cluster's consumers can have read them", c.state.W.Offset)
	}
	if c.complete() {
		return ""
	}
	names := []string{c.clean}
	if c.state.Outputs[c.clean] == nil {
		names = slices.Sorted(maps.Keys(c.state.Outputs))
	}
	for _, topic := range names {
		stored := c.state.Outputs[topic]
		for _, n := range slices.Sorted(maps.Keys(stored)) {
			start, exists := logs.starts.Lookup(topic, n)
			switch {
			case n < 0, c.earlier[n], start.Offset == 0 && len(c.earlier) > 0:
			case !exists || logs.ends[topic][n].Offset < stored[n]:
				return fmt.Sprintf("%s/%d lacks the earlier outputs too, so it was recreated or is not fully mirrored", topic, n)
			case start.Offset > stored[n]:
				return fmt.Sprintf("%s/%d starts at %d, needed from %d", topic, n, start.Offset, stored[n])
			}
		}
	}
	return ""
}
