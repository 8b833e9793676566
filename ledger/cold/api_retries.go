package cold

import (
	"dedupledger/internal/core/docalias"
	"dedupledger/ledger"
)

// retried is a dedup_retry: the original result of a retried attempt.
type retried struct {
	line   int32
	result ledger.RequestResult
}

func (a *retried) read(f *fields) {
	a.line = f.int32()
	a.result.SameAttempt = true
	a.result.Verdict = ledger.Verdict(f.int64()) //nolint:gosec // 1 to 3
	a.result.Reason = f.text()
	a.result.DuplicateNumber = f.int64()
	a.result.Matched = f.text()
	f.open(f.raw())
	readStored(&a.result.Entry, f)
}

// known holds the results of retried attempts.
type known struct {
	line    []int32
	retries []retried
}

func (n *known) read(r *row) {
	n.retries = scanComposites(r, (*retried).read)
	for i := range n.retries {
		n.line = append(n.line, n.retries[i].line)
	}
}

// fillResults replays the original results.
func (n *known) fillResults(k *chunk, open []int, called []ledger.RequestResult) {
	for i, line := range n.line {
		result := n.retries[i].result
		result.Entry.Scope = k.Registrations[line-1].Keys[0].Scope
		if result.Verdict == ledger.New && k.Registrations[line-1].Document.Kind == docalias.CopyFile {
			result.Reason = ledger.ReasonFeedCounts
		}
		called[open[line-1]] = result
	}
}
