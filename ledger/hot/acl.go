package hot

import (
	"cmp"
	"context"
	"strings"

	"dedupledger/ledger"
)

// Rules returns the minimal ACL SETUSER rules for a key prefix. HELLO and AUTH need none.
func Rules(prefix string, cluster bool) []string {
	rules := []string{"~" + prefix + "*", "+evalsha", "+eval", "+get", "+set"}
	if cluster {
		rules = append(rules, "+cluster|slots")
	}
	return append(rules, Optional)
}

// Optional is the ACL rule needed only for memory and eviction metrics.
const Optional = "+info"

// FastRules are the additional ACL rules for durability: fast.
const FastRules = "+xlen +xadd +pexpire +xgroup|create +xreadgroup +xautoclaim +xdel +xack"

// Grant returns the command that limits a user to Rules.
func Grant(user, prefix string, cluster bool) string {
	user = cmp.Or(user, "default")
	return "ACL SETUSER " + user + " resetkeys resetchannels -@all " + strings.Join(Rules(prefix, cluster), " ")
}

// checkValue is long enough for the script to parse, because a concurrent check may read it.
const checkValue = "check of the rights"

// Check writes a short-lived key as PutEntries would and updates the circuit breaker. It
// reveals ACL errors at startup and recovery while idle.
func (h *Hot) Check(ctx context.Context) error {
	done, ok := h.circuit.allow()
	if !ok {
		return ErrCircuitOpen
	}
	ctx, cancel := context.WithTimeout(ctx, h.timeout+dialTimeout)
	defer cancel()
	run := run{hot: h}
	run.all(ctx, []write{{entry: &ledger.CacheEntry{Closed: true}, key: h.base + "check", value: checkValue, px: 1}})
	done(run.verdict(1))
	return run.err(1)
}
