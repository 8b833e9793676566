package try

import (
	"context"
	"crypto/sha256"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/feature/memledger"
	"dedupledger/internal/keys/changed"
	"dedupledger/internal/keys/diff"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/program/command/files"
	"dedupledger/ledger"
)

// Payloads are not kept while files are judged. Those of changed documents are read again, in
// rounds, so that a batch with many changes is split once a round and not once a change.
const (
	roundBytes = 16 << 20
	roundPairs = 20_000
	smallPair  = 256 << 10 // larger ones are compared one at a time
	// maxListed bounds the changed fields of a report. Each document may always list one.
	maxListed = 300_000
)

const (
	notCompared = "Not compared, because the run was stopped."
	fileChanged = "Not compared, because a file changed during the run."
)

type pair struct{ original, changed *Document }

func (p pair) size() int { return p.original.size + p.changed.size }

// compare fills in the Fields of the changed documents.
func (o *FileOptions) compare(ctx context.Context, pairs []pair) error {
	listed := max(1, maxListed/max(1, len(pairs)))
	for done := 0; done < len(pairs); {
		round := nextRound(pairs[done:])
		values := o.reread(ctx, round)
		var g errgroup.Group
		g.SetLimit(min(maxDecoders, runtime.GOMAXPROCS(0)))
		for _, p := range round {
			if ctx.Err() != nil {
				break
			}
			o.Progress("comparing changed documents", int64(done), int64(len(pairs)))
			if done++; p.size() > smallPair {
				p.compare(values, listed, o.Flow)
			} else {
				g.Go(func() error { p.compare(values, listed, o.Flow); return nil })
			}
		}
		if _ = g.Wait(); ctx.Err() != nil {
			return context.Cause(ctx)
		}
	}
	return nil
}

// warnOfRetries sums up how a sample of the changed JSON records differs. The report lists each by itself.
func (t *fileTrial) warnOfRetries(ctx context.Context) {
	const tooFew = 5
	isOther := func(p pair) bool {
		return !strings.HasPrefix(p.changed.Key, msgkey.JSON+":") || p.changed.Outcome != ledger.OutcomeReview.String()
	}
	sample := nextRound(slices.DeleteFunc(slices.Clone(t.pairs), isOther))
	values := t.reread(ctx, sample)

	var pairs []changed.Pair
	for _, p := range sample {
		pairs = append(pairs, changed.Pair{
			Scope: t.Scope.String(), Ignored: t.Flow.HashIgnore, First: values[p.original.Source], Copy: values[p.changed.Source],
		})
	}
	if advice := changed.Advise(pairs); len(advice.Rules) > 0 || advice.Copies > tooFew {
		t.report.Warnings = append(t.report.Warnings, advice.String())
	}
}

func nextRound(pairs []pair) []pair {
	size := 0
	for i, p := range pairs {
		if size += p.size(); i > 0 && size > roundBytes || i == roundPairs {
			return pairs[:i]
		}
	}
	return pairs
}

func (o *FileOptions) reread(ctx context.Context, round []pair) map[files.Source][]byte {
	values, left := map[files.Source][]byte{}, map[string]int{}
	for _, p := range round {
		values[p.original.Source], values[p.changed.Source] = nil, nil
	}
	for source := range values {
		left[source.File]++
	}
	for path, n := range left {
		if ctx.Err() != nil {
			break
		}
		for p := range o.pieces(path) {
			if _, wanted := values[p.Source]; wanted {
				if values[p.Source], n = p.Value, n-1; n == 0 {
					break
				}
			}
		}
	}
	return values
}

func (p pair) compare(values map[files.Source][]byte, listed int, flow *rules.Flow) {
	var opened [2]*diff.Document
	for i, d := range [...]*Document{p.original, p.changed} {
		value := values[d.Source]
		if memledger.Short(new(sha256.Sum256(value))) != d.sum {
			p.changed.Summary = fileChanged
			return
		}
		opened[i] = diff.Open(flow.Reader(), value)
	}
	r := diff.Compare(opened[0], opened[1])
	*p.changed.Fields = Fields{slices.Clone(r.Changes[:min(listed, len(r.Changes))]), r.ChangeCount, r.Summary(), r.Bank}
	p.changed.differsWidely = p.changed.looksUnrelated(flow.Types(), opened[1])
}
