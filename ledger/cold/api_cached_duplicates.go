package cold

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5/pgtype"

	"dedupledger/ledger"
)

var repeatsFunction = newFunction("dedup_repeats", "at, again, retry", 19)

// CountDuplicates implements ledger.DuplicateCounter in one statement. It is safe to retry.
func (l *Ledger) CountDuplicates(ctx context.Context, f *ledger.DuplicateFlush) (*ledger.DuplicateAnswer, error) {
	p := flushParams(f, l.config.KeepPerKey)
	var (
		out ledger.DuplicateAnswer
		now time.Time
	)
	err := l.callWithin(ctx, f.LockWait, repeatsFunction, p, func(r *row) {
		r.scan(&now, &out.Again, &out.Retry)
	})
	if err != nil {
		return nil, err
	}
	out.Now = now.UTC()
	for i := range out.Retry {
		out.Retry[i] = max(out.Retry[i], 0)
	}
	if !out.Again && len(out.Retry) != len(f.Rows) {
		return nil, fmt.Errorf("counting duplicates of %d rows: %w: got %d results", len(f.Rows), ledger.ErrUnavailable, len(out.Retry))
	}
	return &out, nil
}

// numbers are distinct texts, numbered from 1 in the order in which they are met.
type numbers struct {
	texts []string
	of    map[string]int32
}

func (n *numbers) number(text string) int32 {
	if n.of[text] == 0 {
		if n.of == nil {
			n.of = map[string]int32{}
		}
		n.texts = append(n.texts, text)
		n.of[text] = int32(len(n.texts)) //nolint:gosec // at most the lines of a flush
	}
	return n.of[text]
}

// flushParams lays out a flush as the function takes it.
func flushParams(f *ledger.DuplicateFlush, keep int) *params {
	p := &params{}
	p.int4(int32(keep)) //nolint:gosec // a setting, checked
	p.uuid(f.Process)
	p.int8(f.Number)
	var scopes, accounts numbers
	n, lines := len(f.Rows), 0
	scope, digest, key, first, payload := int4s(n), int8s(n), keys(n), times(n), byteas(n)
	for i := range f.Rows {
		r := &f.Rows[i]
		scope.int32(scopes.number(r.Key.Scope))
		digest.int64(r.Key.Digest())
		key.text(r.Key.Key)
		first.time(r.FirstSeenAt)
		payload.raw(r.PayloadSHA256[:])
		lines += len(r.Lines)
	}
	of, account, at, count, size := int4s(lines), int4s(lines), times(lines), int8s(lines), int8s(lines)
	client, attempt, source := texts(lines), texts(lines), texts(lines)
	named := newArray(pgtype.BoolOID, lines, 1)
	for i := range f.Rows {
		for j := range f.Rows[i].Lines {
			r := &f.Rows[i].Lines[j]
			of.int32(int32(i + 1))
			account.int32(accounts.number(r.TenantFlow))
			at.time(r.At)
			count.int64(r.Count)
			size.int64(r.Bytes)
			client.optional(r.Client)
			attempt.optional(r.Attempt)
			source.optional(r.Source)
			named.bool(r.Named)
		}
	}
	p.arrays(textArray(scopes.texts), textArray(accounts.texts))
	p.arrays(scope, digest, key, first, payload)
	p.arrays(of, account, at, count, size, client, attempt, source, named)
	return p
}
