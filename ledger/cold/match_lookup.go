package cold

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgtype"

	"dedupledger/ledger"
)

const samePayloadSQL = `select * from dedup_look_up($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16, $17, $18)`

// SamePayload returns the indexes of the look-ups that find a row. A row has had a payload if that
// is its own, or has reached clean as a correction or release of its key. It
// writes and locks nothing. A look-up without a raw hash is compared by its canonical hash alone.
//
// A redelivered record must keep the keys it first registered, or a rejection would close
// the wrong rows. So its own row counts even if closed, but only under the same primary key.
func (l *Ledger) SamePayload(ctx context.Context, lookups []ledger.Lookup) ([]int, error) {
	byKey, err := l.lookUpKeys(ctx, lookups)
	if err != nil {
		return nil, err
	}
	byTransfer, err := l.lookUpTransfers(ctx, lookups)
	if err != nil {
		return nil, err
	}
	byAnswer, err := l.lookUpAnswers(ctx, lookups)
	return slices.Concat(byKey, byTransfer, byAnswer), err
}

func (l *Ledger) lookUpTransfers(ctx context.Context, lookups []ledger.Lookup) ([]int, error) {
	var indexes []int
	var scopes, flows, ids []string
	for i := range lookups {
		if r := &lookups[i]; r.By == ledger.ByTransfer {
			_, flow, _ := strings.Cut(r.TenantFlow, ":")
			indexes = append(indexes, i)
			scopes = append(scopes, r.Keys[0].Scope)
			flows = append(flows, flow)
			ids = append(ids, r.Document.Envelope)
		}
	}
	if len(indexes) == 0 {
		return nil, nil
	}

	const sql = `select * from dedup_look_up_transfers($1, $2, $3, $4)`
	return column[int](ctx, l, "looking up transport IDs", sql, indexes, scopes, flows, ids)
}

func (l *Ledger) lookUpKeys(ctx context.Context, lookups []ledger.Lookup) ([]int, error) {
	var (
		indexes              []int
		digests              []int64
		scopes, keys, modes  []string
		payloads, canonicals [][]byte
		primaries            []string
		topics               [][16]byte
		partitions, epochs   []int32
		offsets              []int64
		anyPayload, observes []bool
		observed             []string
		anyIssuer, ownKey    []bool
		stamps               []pgtype.Timestamptz // null on the ledger's clock
	)
	for i := range lookups {
		r := &lookups[i]
		if r.By == ledger.ByTransfer || answerOf(r.By) != "" {
			continue
		}
		asked := r.Keys
		if r.By.AnyPayload() {
			asked = r.Keys[len(r.Keys)-1:]
		}
		for _, k := range asked {
			indexes, digests = append(indexes, i), append(digests, k.Digest())
			scopes, keys, modes = append(scopes, k.Scope), append(keys, k.Key), append(modes, r.HashMode)
			payloads, canonicals = append(payloads, r.PayloadSHA256[:]), append(canonicals, r.CanonicalSHA256[:])
			primaries, topics = append(primaries, r.Keys[0].Key), append(topics, r.Origin.Topic)
			partitions, epochs, offsets = append(partitions, r.Origin.Partition), append(epochs, r.Origin.Epoch), append(offsets, r.Origin.Offset)
			anyIssuer = append(anyIssuer, r.By.AnyIssuer())
			ownKey = append(ownKey, r.Document.Kind != "")
			anyPayload = append(anyPayload, r.By.AnyPayload())
			observed = append(observed, r.Observed)
			observes = append(observes, r.Observe && k.Scope != ledger.ObservedScope(k.Scope))
			stamps = append(stamps, pgtype.Timestamptz{Time: storable(r.RecordTime), Valid: r.RecordClock})
		}
	}
	return column[int](ctx, l, "looking up keys of replaced rules", samePayloadSQL, indexes, digests, scopes, keys, payloads, modes, canonicals,
		primaries, topics, partitions, epochs, offsets, stamps, anyIssuer, ownKey, anyPayload, observed, observes)
}

func latestExpiry(ctx context.Context, from Querier) (now, expiry time.Time, err error) {
	var seconds int64
	err = from.QueryRow(ctx, `select clock_timestamp(), coalesce(max(max_window), 0) from dedup_scope`).Scan(&now, &seconds)
	return now.UTC(), now.UTC().Add(time.Duration(seconds) * time.Second), err
}
