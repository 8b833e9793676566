package cold

import (
	"context"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/state"
	"dedupledger/ledger"
)

const firstVersionSQL = `
select nth - 1, scope, key, first_seen_at, gate, topic, partition, epoch, "offset", fact_id from dedup_first_versions($1, $2, $3)`

// rowNames lists rows by one of their keys and first_seen_at. Without a time, it is the live row.
type rowNames struct {
	scopes, keys []string
	firsts       []*time.Time
}

func (n *rowNames) add(scope, key string, first *time.Time) {
	n.scopes, n.keys, n.firsts = append(n.scopes, scope), append(n.keys, key), append(n.firsts, first)
}

// firstIDs returns ledger.Entry.FirstID of each row, or uuid.Nil if there is no such row.
func (l *Ledger) firstIDs(ctx context.Context, n *rowNames) ([]uuid.UUID, error) {
	if len(n.keys) == 0 {
		return nil, nil
	}
	var i int
	var e ledger.Entry
	var topic, released uuid.NullUUID
	ids, o := make([]uuid.UUID, len(n.keys)), &e.Origin
	rows, _ := l.pool.Query(ctx, firstVersionSQL, n.scopes, n.keys, n.firsts) // ForEachRow returns the error
	_, err := pgx.ForEachRow(rows, []any{&i, &e.Scope, &e.Key, &e.FirstSeenAt, &o.Ingress, &topic, &o.Partition, &o.Epoch, &o.Offset, &released}, func() error {
		// FactID is the dedup-id of a row that a release made, which FirstID cannot derive from the origin.
		o.Topic, e.FactID = ledger.TopicID(topic.UUID), released.UUID
		ids[i] = e.FirstID()
		return nil
	})
	if err != nil {
		return nil, l.failed(ctx, "looking up first versions", err)
	}
	return ids, nil
}

// nameCorrections finds the dedup-id that each correction is a version of, where its row's origin does not give it:
// Entry.RepeatedID if it repeats a rejected delivery, and Entry.FactID if a release delivered the document first.
func (l *Ledger) nameCorrections(ctx context.Context, regs []ledger.Registration, results []ledger.Result) error {
	var names rowNames
	var entries []*ledger.Entry
	var repeats repeatLookup
	for i := range results {
		if results[i].Drift != ledger.ReasonCorrection {
			continue
		}
		e := &results[i].Entry
		repeats.addCorrection(&regs[i], e, &e.RepeatedID)
		if e.Origin.Client == ledger.ReleaseClient {
			names.add(e.Scope, e.Key, &e.FirstSeenAt)
			entries = append(entries, e)
		}
	}
	if err := l.nameRepeated(ctx, &repeats); err != nil {
		return err
	}

	ids, err := l.firstIDs(ctx, &names)
	for i, id := range ids {
		entries[i].FactID = id
	}
	return err
}

// addDocument adds the rows that may have the first version of a released copy, the best one first. The row
// that held it back may be another document's, as a neighbor's is, so only the keys that name its own document count.
func (n *rowNames) addDocument(r *state.Resend, neighbor bool) {
	if r.Document == nil {
		return
	}
	keys := documentKeys(r.Document.Keys)
	for _, key := range r.HeldKeys { // which replaced rules may have made
		if docalias.Is(key) && len(keys) > 0 && !neighbor {
			n.add(r.Scope, key, &r.FirstSeenAt)
			// An alias holds its document's year, so a copy redated from December to January belongs to last year's row.
			n.add(r.Scope, docalias.YearBefore(key), &r.FirstSeenAt)
		}
	}
	if docalias.IsInvoiceName(r.Matched) && slices.Contains(r.Document.Keys, r.Matched) { // in another form
		n.add(r.Scope, r.Matched, &r.FirstSeenAt)
	}
	for _, key := range keys {
		if n.add(r.Document.Scope, key, &r.FirstSeenAt); ledger.HasNumber(key) {
			n.add(r.Document.Scope, key, nil)
		}
	}
}

// documentKeys returns those of a record's keys that best name its document.
func documentKeys(keys []string) []string {
	for _, names := range []func(string) bool{docalias.Is, ledger.HasNumber, ledger.NamesDocument} {
		if n := slices.IndexFunc(keys, names); n >= 0 {
			return keys[n : n+1]
		}
	}
	return nil
}
