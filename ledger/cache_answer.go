package ledger

import "time"

// The cache stops answering answerMargin before a window ends, so the row is still live
// when SEEN arrives. The margin grows with elapsed time to allow for clock drift.
const (
	answerMargin = time.Second
	clockDrift   = 1000 // 1 part in 1,000; real clocks drift by 1 in 5,000 or less
)

// MayUseCache reports whether a cache entry alone may answer a request. It may not if:
//
//   - the client named the attempt. A retry must get its original NEW, even if a
//     later attempt has since created and cached another row. See AttemptCache;
//   - the client asked for a fresh answer;
//   - Kafka may feed the ledger scope. A record that took the row over may never
//     commit, which frees the key while the old entry is still cached;
//   - the flow compares canonical hashes, which the cache does not store.
func MayUseCache(c *Request) bool { return !c.Named && plainRequest(c) }

func plainRequest(c *Request) bool {
	switch c.AllowedIngress {
	case "", "auto", "api":
	default:
		return false
	}
	return !c.Fresh && !c.Shared && c.Origin.Ingress == IngressAPI && len(c.Keys) == 1 && c.Reason == "" &&
		c.Attempt == "" && c.HashMode == HashRaw
}

// isDuplicate reports whether a cache entry proves that a request is SEEN: the row is live,
// came through the API, and has the same key and payload. now is any reading of
// PostgreSQL's clock, extrapolated to local.
//
// Kafka and import entries never answer, because they do not show that the API may use the
// scope. API rows have one key, so none is an alias.
func isDuplicate(f *CacheEntry, c *Request, now Clock, local time.Time) bool {
	switch {
	case f.Scope != c.Keys[0].Scope, f.Key != c.Keys[0].Key, f.Closed:
		return false
	case f.Origin.Ingress != IngressAPI, f.HashMode != HashRaw, f.PayloadSHA256 != c.PayloadSHA256:
		return false
	default:
		return surelyLive(f.FirstSeenAt, f.ExpiresAt, now, local)
	}
}

// surelyLive reports whether a window has begun and outlasts the margin.
func surelyLive(first, expires time.Time, now Clock, local time.Time) bool {
	elapsed := now.Elapsed(local)
	latest := now.Postgres.Add(elapsed)
	return !now.Postgres.IsZero() && !first.After(latest) && latest.Add(answerMargin+elapsed/clockDrift).Before(expires)
}
