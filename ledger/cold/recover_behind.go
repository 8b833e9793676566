package cold

import (
	"context"
	"time"

	"dedupledger/ledger"
)

// callerEntries returns each scope's ingress for dedup_behind. asked is false if no
// scope needs the check.
func (k *chunk) callerEntries(calls []ledger.Request, open []int) (all *array, asked bool) {
	entries := make([]string, len(k.scopes))
	for j, i := range open {
		if !k.keyed(j) {
			continue
		}
		at := &entries[k.scope[j]-1]
		e := callerEntry(calls[i].AllowedIngress, calls[i].Shared)
		if calls[i].HasPeers() { // Kafka may feed one of them
			e = "both"
		}
		switch e {
		case "":
		case "both":
			*at, asked = e, true
		default:
			if *at == "" {
				*at = e
			}
			asked = true
		}
	}
	all = texts(len(entries))
	for _, e := range entries {
		all.optional(e)
	}
	return all, asked
}

// callerEntry returns "both" if Kafka may feed the scope, "auto" if that depends on the
// first writer, and otherwise "".
func callerEntry(entry string, shared bool) string {
	switch {
	case entry == "both" || shared:
		return "both"
	case entry == "" || entry == "auto":
		return "auto"
	}
	return ""
}

// refuseBehind refuses requests whose scopes are stale and returns the rest for retry.
func (l *Ledger) refuseBehind(ctx context.Context, k *chunk, calls []ledger.Request, open []int, out *ledger.Response) (left []int, err error) {
	l.logBehind(ctx)
	entry, _ := k.callerEntries(calls, open)
	var scopes []int32
	p := &params{}
	p.arrays(textArray(k.scopes), entry)
	if err := l.call(ctx, behindFunction, p, func(r *row) { r.scan(&scopes) }); err != nil {
		return nil, err
	}
	is := make([]bool, len(k.scopes)+1)
	for _, n := range scopes {
		is[n] = true
	}
	refused := make([]bool, len(open))
	for j, i := range open {
		if k.keyed(j) && is[k.scope[j]] {
			refused[j] = true
			out.Results[i].Refused = ledger.CodeBehindKafka
		}
	}
	return without(open, func(j int) bool { return refused[j] }), nil
}

const awaitedSQL = `
select string_agg(x.place, ' '), count(*) from (
    select p.topic || '/' || p.partition || coalesce(' (' || case when p.held_claim = p.claim then p.held end || ')', '') as place
    from dedup_filtered_positions() p where p.known_by <> dedup_server() order by p.topic, p.partition limit 10) x`

// behindEvery rate-limits the warning about stale partitions.
const behindEvery = time.Minute

// logBehind logs the stale partitions. They need a running filter, or an operator if they
// are blocked or no longer consumed.
func (l *Ledger) logBehind(ctx context.Context) {
	now, told := time.Now().UnixNano(), l.behindLoggedAt.Load()
	if now-told < int64(behindEvery) || !l.behindLoggedAt.CompareAndSwap(told, now) {
		return
	}
	var places *string
	var n int
	if err := l.pool.QueryRow(ctx, awaitedSQL).Scan(&places, &n); err != nil || places == nil {
		return // best effort
	}
	l.log.Warn("API requests for scopes that Kafka may feed are refused until a filter confirms that PostgreSQL has all committed records of these partitions; "+
		"if a topic is no longer consumed, run dedup topics retire", "partitions", *places, "shown", n)
}

var behindFunction = newFunction("dedup_behind", "dedup_behind", 2)
