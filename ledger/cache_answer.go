package ledger

import "time"

// answerMargin is kept from the end of a window: SEEN is said of a row that lives
// when the answer arrives. clockDrift is added to it, per time carried forward: how
// far the local clock may lag behind Postgres's.
const (
	answerMargin = time.Second
	clockDrift   = 1000 // one in so many; clocks are specified to one in 5,000 or better
)

// MayRecall reports whether a fact of Redis may answer a call at all (D16). Only
// Postgres may where
//
//   - the client named the attempt: it may have been answered before, and gets that
//     answer. Attempt 1 was NEW and its window ended, attempt 2 made the next row and
//     its fact; attempt 1 again is NEW, and by that fact it would be SEEN and lost;
//   - the client asks for it (fresh);
//   - the rule lets records of Kafka in (entry: both): one that took the row over may
//     never be committed, or be refused by an output, and then the next copy is NEW,
//     while the fact of the row before still lives in Redis. So where the rule of
//     another flow of the ledger scope does. With entry: kafka the caller is refused;
//   - hashes of a canonical mode are compared: a fact has none.
func MayUseCache(c *Request) bool {
	switch c.Entry {
	case "", "auto", "api":
	default:
		return false
	}
	return !c.Named && !c.Fresh && !c.Shared && c.Origin.Gate == IngressAPI && len(c.Keys) == 1 && c.Reason == "" &&
		c.Attempt == "" && c.HashMode == HashRaw
}

// Answers reports whether a fact says SEEN to a call that MayRecall: one of a live
// row of the same key and payload that a call of the API registered. now is the clock
// of any answer of Postgres, carried forward to local. It is pure.
//
// Facts of records do not answer: their scope is Kafka's, and its callers are refused
// or come with entry: both. Nor do those of imports, which do not tell whose scope it
// is. A call registers one key, so no row of one is an alias.
func Answers(f *CacheEntry, c *Request, now Clock, local time.Time) bool {
	if now.Postgres.IsZero() || !MayUseCache(c) {
		return false
	}
	elapsed := now.Elapsed(local)
	latest := now.Postgres.Add(elapsed)
	switch {
	case f.Scope != c.Keys[0].Scope, f.Key != c.Keys[0].Key, f.Closed:
		return false
	case f.Origin.Gate != IngressAPI, f.HashMode != HashRaw, f.PayloadSHA256 != c.PayloadSHA256:
		return false
	case f.FirstSeenAt.After(latest): // of a row that no clock can have shown yet
		return false
	default:
		return latest.Add(answerMargin + elapsed/clockDrift).Before(f.ExpiresAt)
	}
}
