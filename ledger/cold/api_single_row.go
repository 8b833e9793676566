package cold

import (
	"slices"

	"github.com/jackc/pgx/v5/pgtype"

	"dedupledger/ledger"
)

// soleCheck finds out, in a registration's statement, which keys of named attempts have only
// one row. See ledger.CacheEntry.Sole.
type soleCheck struct {
	digests map[int]int64 // by request
	reused  []int64
}

// ask adds the digests to check, or null if no request needs the check. Documents are not cached.
func (s *soleCheck) ask(p *params, calls []ledger.Request, open []int) {
	s.digests = map[int]int64{}
	digests := int8s(len(open))
	for _, i := range open {
		if c := &calls[i]; c.Named && !c.ByDocument && len(c.Keys) == 1 {
			s.digests[i] = c.Keys[0].Digest()
			digests.int64(s.digests[i])
		}
	}
	p.sparse(pgtype.Int8ArrayOID, digests, len(s.digests) > 0)
}

func (s *soleCheck) mark(called []ledger.RequestResult) {
	for i, digest := range s.digests {
		called[i].Sole = !slices.Contains(s.reused, digest)
	}
}
