package hot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"dedupledger/internal/core/docalias"
	"dedupledger/ledger"
)

const (
	// tombstoneMargin makes a tombstone outlive every entry of its row despite differing
	// latencies, so a late write cannot revive the row.
	tombstoneMargin = time.Minute
	// horizon is the largest plausible clock skew after a failover. Entries dated later are
	// treated as foreign.
	horizon = time.Hour
	// recordLinger covers a failover and the recovery after it; see ledger.CacheEntry.RecordClock.
	recordLinger = 15 * time.Minute
)

// write is an encoded cache entry.
type write struct {
	entry *ledger.CacheEntry
	key   string
	value string
	px    int64 // milliseconds
	force bool  // write it even if Redis is full

	absent bool // the key is probably free
	done   bool
}

// PutEntries puts entries into the cache and returns mismatches. now is the
// batch's clock reading; expired entries are skipped.
//
// An error wraps the first failure; other entries may have been written. It is
// ledger.ErrOver if all had expired.
func (h *Hot) PutEntries(ctx context.Context, now ledger.Clock, entries []ledger.CacheEntry) ([]ledger.CacheMismatch, error) {
	elapsed := now.Elapsed(h.now())
	writes, bad := h.writes(now, elapsed, entries)
	if len(writes) == 0 {
		return nil, cmp.Or(bad, ledger.ErrOver)
	}
	done, ok := h.circuit.allow()
	// Other processes may still read the entry that a tombstone replaces.
	if !ok && slices.ContainsFunc(writes, func(w write) bool { return !w.entry.Closed }) {
		return nil, ErrCircuitOpen
	}
	ctx, cancel := context.WithTimeout(ctx, h.timeout+time.Duration(len(writes))*perEntry)
	defer cancel()
	run := run{hot: h, latest: now.Postgres.Add(elapsed + horizon).UnixMicro()}
	writes = run.skipUnchanged(ctx, writes)
	run.all(ctx, run.setAbsent(ctx, writes))
	run.dropSuperseded(ctx)
	if ok {
		done(run.verdict(len(writes)))
	}
	return run.mismatches, errors.Join(bad, run.err(len(writes)))
}

// writes encodes unexpired entries. One that fails to encode does not block the rest.
func (h *Hot) writes(now ledger.Clock, elapsed time.Duration, entries []ledger.CacheEntry) ([]write, error) {
	out := make([]write, 0, len(entries))
	t := newTexts(len(entries) * (len(h.prefix) + digestSize + compactSize))
	var buffer [valueSize]byte
	var bad error
	for i := range entries {
		f := &entries[i]
		w := write{entry: f, px: h.lifeOf(f, now, elapsed), force: f.Closed, absent: f.Inserted && !f.Closed}
		if w.px <= 0 {
			continue
		}
		if h.compact && (!f.Both || f.Closed) && fitsCompact(f) {
			w.key, w.value = h.compactName(t, digestOf(f.Scope, f.Key)), t.add("", encodeCompact(buffer[:0], f))
			if out = append(out, w); !f.Closed { // a tombstone is written in both formats
				continue
			}
		}
		value, err := encode(buffer[:0], f, dedupID(h.ledger, f))
		if err != nil {
			bad = err
			continue
		}
		w.key, w.value = h.key(f.Scope, f.Key), string(value)
		out = append(out, w)
	}
	return out, bad
}

// lifeOf is ttl, except that entries that durability: fast depends on are uncapped and linger.
func (h *Hot) lifeOf(f *ledger.CacheEntry, now ledger.Clock, elapsed time.Duration) int64 {
	if h.fastQueue == 0 || f.Origin.Ingress == ledger.IngressKafka {
		return ttl(f, now, elapsed, h.cap)
	}
	if px := ttl(f, now, elapsed, 0); px > 0 {
		return px + linger.Milliseconds()
	}
	return 0
}

// documentLife caps the entries of preset: hub, whose windows are long. They only reveal lost commits.
const documentLife = 30 * 24 * time.Hour

// ttl returns the rest of the window in milliseconds, rounded down. Elapsed time also
// reduces the cap, so a delayed entry cannot outlive a tombstone.
func ttl(f *ledger.CacheEntry, now ledger.Clock, elapsed, limit time.Duration) int64 {
	left := f.ExpiresAt.Sub(now.Postgres)
	if f.RecordClock {
		left = max(left, 0) + recordLinger
	}
	if limit > 0 {
		left = min(left, limit)
	}
	isLiveDocument := !f.Closed && docalias.PresetHash(f.HashMode) != ""
	if isLiveDocument || ledger.IsShared(f.Scope) {
		left = min(left, documentLife)
	}
	left -= elapsed
	if left < time.Millisecond {
		return 0
	}
	if f.Closed {
		left += tombstoneMargin
	}
	return left.Milliseconds()
}

// run is one PutEntries: its outcome, command by command.
type run struct {
	hot        *Hot
	latest     int64 // highest first-seen that can be true, microseconds
	mismatches []ledger.CacheMismatch
	full       []write // to be forced
	failed     int
	first      error
}

// all uses EVALSHA and falls back to EVAL on nodes that lack the script. Tombstones
// may exceed maxmemory: a full Redis still answers reads from the entries they replace.
func (r *run) all(ctx context.Context, writes []write) {
	unknown := r.pipeline(ctx, writes, "evalsha", r.hot.script.Hash())
	if len(unknown) > 0 {
		r.fail(len(r.pipeline(ctx, unknown, "eval", putSource)), redis.ErrNoScript)
	}
	if len(r.full) > 0 {
		r.fail(len(r.pipeline(ctx, r.full, "eval", "#!lua flags=allow-oom"+putSource)), redis.ErrNoScript)
	}
}

// keyAt is the key's argument index.
const keyAt = 3

// pipeline sends writes and returns those that got NOSCRIPT. It builds commands by hand,
// because EvalSha copies and boxes the arguments for every entry.
func (r *run) pipeline(ctx context.Context, writes []write, call, script string) (unknown []write) {
	pipe := r.hot.client.Pipeline()
	cmds := make([]*redis.Cmd, len(writes))
	var name, what, keys, latest any = call, script, 1, r.latest
	args := make([]any, 0, 7*len(writes))
	for i := range writes {
		w := &writes[i]
		start := len(args)
		args = append(args, name, what, keys, &w.key, &w.value, &w.px, latest)
		cmds[i] = redis.NewCmd(ctx, args[start:len(args):len(args)]...)
		cmds[i].SetFirstKeyPos(keyAt)
		_ = pipe.Process(ctx, cmds[i]) // it only queues
	}
	_, failed := pipe.Exec(ctx)
	for i, cmd := range cmds {
		was, err := cmd.Text()
		if err != nil && cmd.Err() == nil && failed != nil {
			err = failed // never sent: the connection's login was refused, and only Exec says so
		}
		switch {
		case err == nil:
			r.compare(writes[i].entry, was)
		case redis.HasErrorPrefix(err, "NOSCRIPT"):
			unknown = append(unknown, writes[i])
		case writes[i].force && redis.HasErrorPrefix(err, "OOM"):
			writes[i].force = false
			r.full = append(r.full, writes[i])
		default:
			r.fail(1, err)
		}
	}
	return unknown
}

func (r *run) fail(n int, err error) {
	if n > 0 && r.first == nil {
		r.first = err
	}
	r.failed += n
}

// compare records a mismatch if another origin's entry was live when PostgreSQL had no
// row. A newer entry is no mismatch: its write merely overtook ours.
func (r *run) compare(now *ledger.CacheEntry, value string) {
	if !now.Inserted || now.Closed || now.Succeeds {
		return
	}
	was, ours := decode([]byte(value))
	if !ours || !r.hot.answers(now.Scope, &was) || was.Origin == Short(now.Origin) {
		return
	}
	if was.FirstSeenAt.After(now.FirstSeenAt) || !was.ExpiresAt.After(now.FirstSeenAt) {
		return
	}
	r.mismatches = append(r.mismatches, ledger.CacheMismatch{Entry: *now, Was: was.Origin, WasSeen: was.FirstSeenAt})
}

// dropSuperseded discards mismatches with rows that a writer of the other format has closed.
func (r *run) dropSuperseded(ctx context.Context) {
	if len(r.mismatches) == 0 {
		return
	}
	keys := make([]ledger.Key, len(r.mismatches))
	for i := range keys {
		keys[i] = ledger.Key{Scope: r.mismatches[i].Entry.Scope, Key: r.mismatches[i].Entry.Key}
	}
	values, _ := r.hot.getAll(ctx, r.hot.bothNames(keys)) // in doubt, report them
	for i, value := range values {
		m := &r.mismatches[i/2]
		if f, ours := decode([]byte(value)); ours && f.Closed && !f.FirstSeenAt.Before(m.WasSeen) {
			m.Entry.Inserted = false
		}
	}
	r.mismatches = slices.DeleteFunc(r.mismatches, func(m ledger.CacheMismatch) bool { return !m.Entry.Inserted })
}

// verdict returns the outcome for the circuit breaker. Partial success, as with one
// Cluster node down, counts as success.
func (r *run) verdict(total int) error {
	if total == 0 {
		return context.Canceled // no outcome: reads do not show that Redis accepts writes
	}
	if r.failed < total {
		return nil
	}
	return r.first
}

func (r *run) err(total int) error {
	if r.failed == 0 {
		return nil
	}
	return fmt.Errorf("write %d of %d cache entries to Redis: %w", r.failed, total, r.first)
}
