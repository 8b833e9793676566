package cold

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"dedupledger/ledger"
	"dedupledger/migrations"
)

// callFunction has three checks, each of which a null parameter turns off:
//
//   - $13, see callerEntries: dedup_caller aborts the statement if PostgreSQL may be missing
//     committed records. A separate check would race with a restore.
//   - $14, see soleCheck.
//   - $15, see callBeforeDeadline.
var callFunction = function{
	name: "dedup_call",
	sql: `select ` + registerAnswer + `, retries, case when $14::bigint[] is not null then dedup_reused($3, $14) end
		from dedup_call(case when $13::text[] is null then $1::smallint else dedup_caller($3, $13) end,
		                  $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12)
		where ($15::bigint is null or dedup_deadline($15)) and ` + migrations.Guard(),
}

const codeAttemptReused = "22DL1" // see dedup_check_attempts

// RegisterRequests registers API requests, usually in one statement. Retried attempts, refused scopes
// and a miss on the single-key path each add another. Errors are as for Register; requests
// with a named attempt are safe to retry.
func (l *Ledger) RegisterRequests(ctx context.Context, calls []ledger.Request) (*ledger.Response, error) {
	if len(calls) > ledger.MaxChunk {
		return nil, fmt.Errorf("%d requests at once; %d are allowed", len(calls), ledger.MaxChunk)
	}
	if isPlain(calls) {
		if answer, err := l.callPlain(ctx, &calls[0]); answer != nil || err != nil && !errors.Is(err, ledger.ErrBehind) {
			return answer, err
		}
	}
	out := &ledger.Response{Results: make([]ledger.RequestResult, len(calls))}
	calls = slices.Clone(calls) // a file may take another key
	open, twins := distinct(calls)
	registered := false
	met := neighbors{}
	for rounds := 3*len(calls) + 1; len(open) > 0; rounds-- {
		if rounds == 0 {
			return nil, fmt.Errorf("registering requests: %w: requests still rejected at the retry limit", ledger.ErrUnavailable)
		}
		now, later := nextRound(calls, open)
		left, err := l.callRound(ctx, calls, now, met, out)
		if err != nil && registered {
			return nil, fmt.Errorf("%w: only some requests were registered: %s", ledger.ErrUnavailable, err.Error())
		} else if err != nil {
			return nil, err
		}
		open, registered = slices.Concat(left, later), registered || len(left) == 0
	}
	for i := range calls {
		if c := &out.Results[i]; c.Reason == ledger.ReasonCorrection {
			version := []ledger.Result{{Entry: c.Entry, Drift: c.Reason}}
			if err := l.nameCorrections(ctx, []ledger.Registration{calls[i].Registration}, version); err != nil {
				return nil, err
			}
			c.Entry = version[0].Entry
		}
	}
	for i, of := range twins {
		out.Results[i] = out.Results[of]
		out.Results[i].SameAttempt = true
	}
	return out, nil
}

// nextRound selects the requests of one statement: either keys, or documents of different attempts.
func nextRound(calls []ledger.Request, open []int) (now, later []int) {
	attempts := map[ledger.Origin]bool{}
	for _, i := range open {
		c := &calls[i]
		if c.ByDocument != calls[open[0]].ByDocument || attempts[c.Origin] {
			later = append(later, i)
		} else if now = append(now, i); c.ByDocument {
			attempts[c.Origin] = true
		}
	}
	return now, later
}

// distinct returns the requests to register, and maps repeats of the same attempt and key
// to the first. PostgreSQL recognizes those of a document.
func distinct(calls []ledger.Request) (open []int, twins map[int]int) {
	type scopedKey struct{ scope, key, client, attempt string }
	first := make(map[scopedKey]int, len(calls))
	for i := range calls {
		c := &calls[i]
		if len(c.Keys) == 0 || c.ByDocument {
			open = append(open, i)
			continue
		}
		at := scopedKey{c.Keys[0].Scope, c.Keys[0].Key, c.Origin.Client, c.Origin.Attempt}
		if of, known := first[at]; known {
			if twins == nil {
				twins = map[int]int{}
			}
			twins[i] = of
			continue
		}
		first[at] = i
		open = append(open, i)
	}
	return open, twins
}

// callRound runs one statement and returns the unresolved requests.
func (l *Ledger) callRound(ctx context.Context, calls []ledger.Request, open []int, met neighbors, out *ledger.Response) (left []int, err error) {
	c := &ledger.Chunk{Ingress: ledger.IngressAPI, Registrations: make([]ledger.Registration, len(open))}
	named := newArray(pgtype.BoolOID, len(open), 1)
	for j, i := range open {
		c.Registrations[j] = calls[i].Registration
		c.Registrations[j].Both = calls[i].AllowedIngress == "both"
		c.Registrations[j].Observe = calls[i].Observe && calls[i].ByDocument
		named.bool(calls[i].Named)
	}
	led := met.among(open)
	k, err := layOut(led.lead(c), make(refusals, len(open)))
	if err != nil {
		return nil, fmt.Errorf("encoding requests: %w", err)
	}
	defer k.release()
	k.calls = true
	k.neighbors = led

	var a answer
	var known known
	p, err := k.params(l.config.KeepPerKey)
	if err != nil {
		return nil, err
	}
	p.bool(calls[open[0]].ByDocument)
	p.arrays(named)

	entries, mayBeBehind := k.callerEntries(calls, open)
	p.sparse(pgtype.TextArrayOID, entries, mayBeBehind)
	var sole soleCheck
	sole.ask(p, calls, open)

	err = l.callBeforeDeadline(ctx, calls, callFunction, p, func(r *row) {
		a.read(r)
		known.read(r)
		r.scan(&sole.reused)
	})
	if errors.Is(err, ledger.ErrBehind) {
		return l.refuseBehind(ctx, k, calls, open, out)
	}
	if e, is := errors.AsType[*pgconn.PgError](err); is && e.Code == codeAttemptReused {
		line, _ := strconv.Atoi(e.Detail)
		out.Results[open[line-1]].Refused = ledger.CodeAttemptReused
		return slices.Delete(open, line-1, line), nil
	}
	if err != nil {
		return nil, err
	}
	if !a.now.IsZero() {
		out.Now = a.now
	}
	switch {
	case len(known.line) > 0:
		known.fillResults(k, open, out.Results)
		return without(open, func(j int) bool { return slices.Contains(known.line, int32(j+1)) }), nil //nolint:gosec // at most MaxChunk
	case a.rekeys():
		for _, m := range a.matches {
			i := open[m.line-1]
			met.rekey(i, &calls[i].Registration, &m)
		}
		return open, nil
	case len(a.refusedScopes) > 0:
		codes := k.wasRefused(a.refusedScopes, nil)
		for j, i := range open {
			out.Results[i].Refused = codes[j]
		}
		return without(open, func(j int) bool { return codes[j] != "" }), nil
	}
	a.fillResults(k, open, out.Results)
	sole.mark(out.Results)
	return nil, nil
}

// without removes the answered indexes.
func without(open []int, answered func(int) bool) (left []int) {
	for j, i := range open {
		if !answered(j) {
			left = append(left, i)
		}
	}
	return left
}

// fillResults stores the results of newly registered requests.
func (a *answer) fillResults(k *chunk, open []int, called []ledger.RequestResult) {
	results, _ := a.results(k)
	for j, i := range open {
		res := &results.Results[j]
		verdict, reason := ledger.JudgeResult(&k.Registrations[j], res)
		called[i] = ledger.RequestResult{Result: *res, Verdict: verdict, Reason: reason}
	}
}
