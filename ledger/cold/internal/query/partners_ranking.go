package query

import (
	"slices"
	"sync"
	"time"

	"dedupledger/internal/core/review"
)

// A ranking is kept for the next page of an export, which follows at once. Another server, or a
// later request, ranks again.
const (
	keptRankings = 4
	rankingLife  = time.Minute
)

// ranking is the totals of all partners of one query, the worst first. It is never changed.
type ranking struct {
	of       string // everything that selects the partners, and the time of the first page
	partners []*review.PartnerStats
	summed   []any // the parameters of partnerSumsSQL
}

// rankings spares each later page of a query the count of all partners.
type rankings struct {
	mu   sync.Mutex
	kept []*keptRanking
}

type keptRanking struct {
	*ranking
	expiry *time.Timer
}

// take removes a ranking and returns it, or nil.
func (r *rankings) take(of string) *ranking {
	r.mu.Lock()
	defer r.mu.Unlock()
	n := slices.IndexFunc(r.kept, func(k *keptRanking) bool { return k.of == of })
	if n < 0 {
		return nil
	}
	return r.remove(n)
}

func (r *rankings) keep(ranked *ranking) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.kept) == keptRankings {
		r.remove(0)
	}
	r.kept = append(r.kept, &keptRanking{ranked, time.AfterFunc(rankingLife, func() { r.take(ranked.of) })})
}

func (r *rankings) remove(n int) *ranking {
	k := r.kept[n]
	k.expiry.Stop()
	r.kept = slices.Delete(r.kept, n, n+1)
	return k.ranking
}
