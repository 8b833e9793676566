package cold

import (
	"context"
	"fmt"

	"dedupledger/ledger"
)

var importLines = newFunction("dedup_import", "states", 9)

// Import inserts lines in one statement and returns an outcome for each. It is safe to retry.
func (l *Ledger) Import(ctx context.Context, in *ledger.Import) ([]ledger.Imported, error) {
	if len(in.Lines) > ledger.MaxChunk {
		return nil, fmt.Errorf("importing %d lines at once; %d are allowed", len(in.Lines), ledger.MaxChunk)
	}
	var states []int16
	if err := l.call(ctx, importLines, importParams(in), func(r *row) { r.scan(&states) }); err != nil {
		return nil, err
	}
	if len(states) != len(in.Lines) {
		return nil, fmt.Errorf("importing %d lines: %w: got %d results", len(in.Lines), ledger.ErrSchema, len(states))
	}
	out := make([]ledger.Imported, len(states))
	for i, s := range states {
		out[i] = ledger.Imported(s) //nolint:gosec // 1 to 6
	}
	return out, nil
}

func importParams(in *ledger.Import) *params {
	n := len(in.Lines)
	scope, flow, digest, key := texts(n), texts(n), int8s(n), keys(n)
	window, first, payload := int4s(n), times(n), byteas(n)
	for i := range in.Lines {
		line := &in.Lines[i]
		scope.text(line.Key.Scope)
		flow.text(line.Flow)
		digest.int64(line.Key.Digest())
		key.text(line.Key.Key)
		window.int32(seconds(line.Key.Window))
		first.time(line.FirstSeenAt)
		payload.raw(line.PayloadSHA256[:])
	}
	p := &params{}
	p.bool(in.DryRun)
	p.text(in.From)
	p.arrays(scope, flow, digest, key, window, first, payload)
	return p
}
