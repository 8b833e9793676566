package cold

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5/pgtype"

	"dedupledger/ledger"
)

// registerArgs is the number of parameters of dedup_register_3.
const registerArgs = 41

const registerAnswer = "at, seqs, refused_scopes, refused_lines, repeat_line, repeat_head, repeat_hit, repeat_counted, orphans, " +
	"hit_first, hit_expires, hit_retry, hit_drift, hit_gate, hit_topic, hit_partition, hit_epoch, hit_offset, " +
	"hit_client, hit_attempt, hit_payload, hit_canonical, hit_mode, hit_key, repeat_matched"

var (
	register = newFunction("dedup_register_3", registerAnswer, registerArgs)
	// takeover does the same where a record takes over what an API client registered.
	takeover = newFunction("dedup_takeover_1", registerAnswer, registerArgs)
)

// function selects the SQL function for the chunk. Takeovers are rare.
func (k *chunk) function() function {
	for i := range k.Registrations {
		if k.Registrations[i].Attempt != "" && k.keyed(i) {
			return takeover
		}
	}
	return register
}

// Register registers a chunk in one statement. Nothing is written on ledger.ErrFenced,
// ErrRejected (bisect to find the record) or ErrSchema. After ErrUnavailable the outcome
// is unknown, and a retry gets the same verdicts.
//
// Refused records (Result.Refused) are counted as INVALID in the same call.
func (l *Ledger) Register(ctx context.Context, c *ledger.Chunk) (*ledger.Answer, error) {
	refused := make(refusals, len(c.Registrations))
	// Each round refuses at least one record more; in practice there are two.
	for range ledger.MaxChunk + 1 {
		k, err := layOut(c, refused)
		if err != nil {
			return nil, fmt.Errorf("encoding a chunk: %w", err)
		}
		p, err := k.params(l.config.KeepPerKey)
		if err != nil {
			return nil, err
		}
		var a answer
		if err := l.callWithin(ctx, c.LockWait, k.function(), p, a.read); err != nil {
			return nil, err
		}
		if len(a.refusedScopes) == 0 && len(a.refusedLines) == 0 {
			out, again := a.results(k)
			if err := l.number(ctx, again); err != nil {
				return nil, err
			}
			return out, nil
		}
		refused = k.wasRefused(a.refusedScopes, a.refusedLines)
	}
	return nil, fmt.Errorf("registering a chunk: %w: records still rejected at the retry limit", ledger.ErrUnavailable)
}

// answer is the result of dedup_register_3: the duplicates (line, first line of its key,
// matched row or 0 if inserted), the lines that closed an orphan, and the rows before the
// update.
type answer struct {
	now           time.Time
	seqs          []int64
	refusedScopes []int32
	refusedLines  []int32
	line, head    []int32
	hit           []int32
	counted       []bool
	orphans       []int32
	rows          []ledger.Entry
	matched       []pgtype.Text // per duplicate; nil without aliases
}

func (a *answer) read(r *row) {
	var (
		first, expires     []time.Time
		retry, drift       []int64
		gate               []int16
		topic              []pgtype.UUID
		partition, epoch   []pgtype.Int4
		offset             []pgtype.Int8
		client, attempt    []pgtype.Text
		payload, canonical [][]byte
		mode, key          []string
	)
	var now *time.Time
	for _, dst := range []any{
		&now, &a.seqs, &a.refusedScopes, &a.refusedLines, &a.line, &a.head, &a.hit, &a.counted, &a.orphans,
		&first, &expires, &retry, &drift, &gate, &topic, &partition, &epoch, &offset,
		&client, &attempt, &payload, &canonical, &mode, &key, &a.matched,
	} {
		r.scan(dst)
	}
	if r.err != nil {
		return
	}
	if now != nil {
		a.now = now.UTC()
	}
	a.rows = make([]ledger.Entry, len(first))
	for i := range a.rows {
		a.rows[i] = ledger.Entry{
			Origin: ledger.Origin{
				Gate: ledger.Ingress(gate[i]), Topic: topic[i].Bytes, Partition: partition[i].Int32, //nolint:gosec // 1 to 3
				Epoch: epoch[i].Int32, Offset: offset[i].Int64,
				Client: client[i].String, Attempt: attempt[i].String,
			},
			HashMode:    mode[i],
			FirstSeenAt: first[i].UTC(), ExpiresAt: expires[i].UTC(),
			RetryCount: retry[i], DriftCount: drift[i],
		}
		if key != nil {
			a.rows[i].Key = key[i]
		}
		if a.rows[i].Origin.Gate == ledger.IngressAPI {
			a.rows[i].Origin.Offset = 0 // only an ordinal within the statement
		}
		copy(a.rows[i].PayloadSHA256[:], payload[i])
		copy(a.rows[i].CanonicalSHA256[:], canonical[i])
	}
}

// results expands the compact answer: omitted lines were inserted, and counters date from
// before the chunk. again lists redelivered duplicates, which were already counted.
func (a *answer) results(k *chunk) (out *ledger.Answer, again []numbered) {
	out = &ledger.Answer{
		Now:     a.now,
		Seqs:    make([]int64, len(k.Advances)),
		Results: make([]ledger.Result, len(k.Registrations)),
	}
	for i, index := range k.advances {
		out.Seqs[index] = a.seqs[i]
	}
	rows := make(map[int32]*ledger.Entry, len(a.line)) // current row state by first line
	fresh := counts{}
	repeat := 0
	for i := range k.Registrations {
		line := int32(i + 1)
		switch {
		case !k.keyed(i):
			out.Results[i].Refused = k.refused[i]
		case repeat < len(a.line) && a.line[repeat] == line:
			row := a.row(k, i, repeat, rows, out.Results)
			n := numbered{&k.Registrations[i], &out.Results[i]}
			if a.matched != nil {
				n.res.Matched = a.matched[repeat].String
			}
			switch {
			case fresh.add(n, row, a.counted[repeat]):
			case n.res.Repeat > 0:
				again = append(again, n)
			}
			repeat++
		default:
			out.Results[i].Inserted = true
			inserted(&out.Results[i].Entry, &k.Registrations[i], a.now)
		}
	}
	for _, line := range a.orphans {
		out.Results[line-1].Orphan = true
	}
	fresh.number()
	return out, again
}

// row returns the row a duplicate matched, with the counters before it.
func (a *answer) row(k *chunk, i, repeat int, rows map[int32]*ledger.Entry, results []ledger.Result) *ledger.Entry {
	head := a.head[repeat]
	if row := rows[head]; row != nil {
		return row
	}
	row := new(ledger.Entry)
	if hit := a.hit[repeat]; hit > 0 {
		row = &a.rows[hit-1]
		row.Scope = k.Registrations[i].Keys[0].Scope
		if row.Key == "" {
			row.Key = k.Registrations[i].Keys[0].Key
		}
	} else {
		*row = results[head-1].Entry // a copy: the head's own answer stays as it is
	}
	rows[head] = row
	return row
}

// inserted fills in the row that a registration has made.
func inserted(e *ledger.Entry, r *ledger.Registration, now time.Time) {
	e.Scope, e.Key = r.Keys[0].Scope, r.Keys[0].Key
	e.Origin, e.PayloadSHA256, e.HashMode = r.Origin, r.PayloadSHA256, r.HashMode
	e.FirstSeenAt, e.ExpiresAt = now, now.Add(r.Keys[0].Window.Truncate(time.Second))
	if r.HashMode != ledger.HashRaw {
		e.CanonicalSHA256 = r.CanonicalSHA256
	}
}
