package hot

import (
	"time"

	"dedupledger/ledger"
)

// SetOutdated names the entries that no longer answer; see ledger.OutdatedCache. Times only
// grow, because a restore of PostgreSQL takes back no entry. Calls must not overlap, and o
// belongs to h afterwards.
func (h *Hot) SetOutdated(o *ledger.OutdatedCache) {
	if was := h.outdated.Load(); was != nil {
		if o.Tenants == nil {
			o.Tenants = map[int64]time.Time{}
		}
		for tenant, to := range was.Tenants {
			if to.After(o.Tenants[tenant]) {
				o.Tenants[tenant] = to
			}
		}
	}
	h.outdated.Store(o)
}

// answers reports whether an entry of the ledger scope may stand for its row.
func (h *Hot) answers(scope string, f *ledger.CacheEntry) bool {
	return !f.Closed && !h.outdated.Load().Covers(scope, f.FirstSeenAt)
}
