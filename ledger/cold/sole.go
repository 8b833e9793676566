package cold

import (
	"slices"

	"github.com/jackc/pgx/v5/pgtype"

	"dedupledger/ledger"
)

const callAnswer = registerAnswer + ", " + knownAnswer

// withSoleCheck holds, by the name of a statement, its variant with a first result column.
var withSoleCheck = map[string]function{
	"dedup_call_3": {
		name: "dedup_call_3_sole",
		sql: `select dedup_reused_1($11, $12), ` + callAnswer + `
			from dedup_call_3($1, $2, $3, $4, $5, $6, $7, $8, $9, $10)`,
	},
	"dedup_call_3_known": {
		name: "dedup_call_3_known_sole",
		sql: `select dedup_reused_1($11, $12), ` + callAnswer + `
			from dedup_call_3(dedup_caller_1($2, $10), $1, $2, $3, $4, $5, $6, $7, $8, $9)`,
	},
}

// soleCheck finds out, in a registration's statement, which keys of named attempts have only
// one row. See ledger.CacheEntry.Sole.
type soleCheck struct {
	digests map[int]int64 // by request
	reused  []int64
}

// extend returns the variant of f with the check, unless no request needs it.
func (s *soleCheck) extend(f function, p *params, scopes []string, calls []ledger.Request, open []int) function {
	s.digests = map[int]int64{}
	digests := int8s(len(open))
	for _, i := range open {
		if c := &calls[i]; c.Named && len(c.Keys) == 1 {
			s.digests[i] = c.Keys[0].Digest()
			digests.int64(s.digests[i])
		}
	}
	if len(s.digests) == 0 {
		return f
	}
	p.array(pgtype.TextArrayOID, textArray(scopes))
	p.array(pgtype.Int8ArrayOID, digests)
	return withSoleCheck[f.name]
}

func (s *soleCheck) read(r *row) {
	if len(s.digests) > 0 {
		r.scan(&s.reused)
	}
}

func (s *soleCheck) mark(called []ledger.RequestResult) {
	for i, digest := range s.digests {
		called[i].Sole = !slices.Contains(s.reused, digest)
	}
}
