package cold

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgtype"

	"dedupledger/ledger"
)

// callIfKnown is callFunction for scopes that records of Kafka may feed: its gate, the
// first argument, is an answer of dedup_caller_1, which ends the statement where
// PostgreSQL may lack what Kafka has committed (D9). In one statement: asked before, it
// could be put back from a copy between the two.
var callIfKnown = func() function {
	marks := []string{fmt.Sprintf("dedup_caller_1($2, $%d)", registerArgs+1)}
	for i := 1; i <= registerArgs; i++ {
		marks = append(marks, fmt.Sprintf("$%d", i))
	}
	return function{
		name: "dedup_call_1_known",
		sql:  "select " + registerAnswer + ", " + knownAnswer + " from dedup_call_1(" + strings.Join(marks, ", ") + ")",
	}
}()

// callerEntries are what dedup_behind_1 asks of each scope. asked is false where the
// rules of all calls keep records of Kafka out, or let no call in.
func (k *chunk) callerEntries(calls []ledger.Request, open []int) (all *array, asked bool) {
	entries := make([]string, len(k.scopes))
	for j, i := range open {
		if !k.keyed(j) {
			continue
		}
		at := &entries[k.scope[j]-1]
		switch e := callerEntry(calls[i].Entry, calls[i].Shared); e {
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

// callerEntry is what dedup_behind_1 asks of a caller's rule: whether records of Kafka
// may feed the scope, "both", or perhaps do, "auto"; "": they do not.
func callerEntry(entry string, shared bool) string {
	switch {
	case entry == "both" || shared:
		return "both"
	case entry == "" || entry == "auto":
		return "auto"
	}
	return ""
}

// refuseBehind refuses the calls whose scopes are behind; the others come again without
// them.
func (l *Ledger) refuseBehind(ctx context.Context, k *chunk, calls []ledger.Request, open []int, out *ledger.Response) (left []int, err error) {
	l.logBehind(ctx)
	entry, _ := k.callerEntries(calls, open)
	var scopes []int32
	p := &params{}
	p.array(pgtype.TextArrayOID, textArray(k.scopes))
	p.array(pgtype.TextArrayOID, entry)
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
			refused[j], out.Called[i].Refused = true, ledger.CodeBehindKafka
		}
	}
	return without(open, func(j int) bool { return refused[j] }), nil
}

const awaitedSQL = `
select string_agg(x.place, ' '), count(*) from (
    select p.topic || '/' || p.partition || coalesce(' (' || case when p.held_claim = p.claim then p.held end || ')', '') as place
    from dedup_position p where p.known_by <> dedup_server_1() and p.retired_at is null order by p.topic, p.partition limit 10) x`

// behindEvery is how often the log says what callers wait for.
const behindEvery = time.Minute

// tellBehind says for which partitions callers wait: for a filter that reads them, or
// for a person if they are held or nobody reads them any more.
func (l *Ledger) logBehind(ctx context.Context) {
	now, told := time.Now().UnixNano(), l.behindLoggedAt.Load()
	if now-told < int64(behindEvery) || !l.behindLoggedAt.CompareAndSwap(told, now) {
		return
	}
	var places *string
	var n int
	if err := l.pool.QueryRow(ctx, awaitedSQL).Scan(&places, &n); err != nil || places == nil {
		return // it is told with the next call, or no more
	}
	l.log.Warn("API requests for scopes that Kafka may feed are refused until a filter confirms that PostgreSQL has all committed records of these partitions; "+
		"if a topic is no longer consumed, run dedup topics retire", "partitions", *places, "shown", n)
}

var behindFunction = newFunction("dedup_behind_1", "dedup_behind_1", 2)
