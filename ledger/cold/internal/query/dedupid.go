package query

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

const newIDReplaysSQL = `select id::text from dedup_replay where (doc#>>'{selection,newId}')::boolean`

// $1: the ID; $2: a replay may have changed it, so every release is a candidate.
const releaseIDsSQL = `
select id, coalesce(doc->>'rawTopicId', doc#>>'{raw,topic}', ''), coalesce((doc#>>'{raw,partition}')::integer, 0), coalesce((doc#>>'{raw,offset}')::bigint, 0)
from dedup_resend where (id = $1 or $2) and doc->>'kind' = 'release' and state <> 'failed'`

// Each scan returns what a candidate's ID is made of. $1, $2: time range; $3: tenants, null is all.
const (
	ofSoughtTenants = ` and ($3::text[] is null or split_part(d.scope, ':', 1) = any($3))`

	// Only the ID of an API request depends on its key.
	rowOriginsSQL = `
select ` + originColumns + `, case when d.origin_gate = 2 then d.scope else '' end, case when d.origin_gate = 2 then d.key else '' end, '', ''
from dedup_ledger d where d.first_seen_at >= $1 and d.first_seen_at < $2 and d.alias_of is null and d.origin_gate <> 3` + ofSoughtTenants

	rowOriginsInPagesSQL = rowOriginsSQL + ` and d.ctid >= $4::text::tid and d.ctid < $5::text::tid`

	// The ID of a new version from the API is made from that of its row.
	eventOriginsSQL = `
select ` + originColumns + `, '', '', '', '' from dedup_sighting d
where d.seen_at >= $1 and d.seen_at < $2 and d.origin_gate = 1 and (d.reason = 'correction' or d.delivered_as = 'observed')` + ofSoughtTenants + `
union all
select ` + originColumns + `, d.scope, d.key, e.origin_client, e.origin_attempt
from dedup_sighting e cross join lateral (select d.* from dedup_ledger d
    where d.h = dedup_digest(e.scope, coalesce(e.row_key, e.key)) and d.first_seen_at = e.row_first_seen_at offset 0) d
where e.seen_at >= $1 and e.seen_at < $2 and e.origin_gate = 2 and e.reason = 'correction' and d.scope = e.scope` + ofSoughtTenants
)

// idCandidate is a delivery that may have the sought ID.
type idCandidate struct {
	ledger.Entry
	version ledger.RecordAddress // the API request that has brought a new version of Entry, if any
}

func (c *idCandidate) id(ledgerID uuid.UUID) uuid.UUID {
	if c.version.Client != "" {
		return uuid.NewSHA1(c.ID(ledgerID), []byte(c.version.Client+"/"+c.version.Attempt))
	}
	return c.ID(ledgerID)
}

func (c *idCandidate) address() ledger.RecordAddress {
	switch o := &c.Origin; {
	case c.version.Client != "":
		return c.version
	case o.Ingress == ledger.IngressKafka:
		return ledger.RecordAddress{Topic: o.Topic.String(), Partition: o.Partition, Offset: o.Offset}
	default:
		return ledger.RecordAddress{Client: o.Client, Attempt: o.Attempt}
	}
}

// idSearch is a search for a dedup-id. It has the months, the deadline and the pace of a search for fields.
type idSearch struct {
	prefixed
	sought  ledger.DedupID
	tenants []string
	hit     *idCandidate
}

const idAttempt = "looking for a dedup-id"

func (r *Reader) byDedupID(ctx context.Context, q *ledger.AtQuery) (*ledger.At, error) {
	if err := Authorize(q.Tenants, ""); err != nil {
		return nil, err
	}
	asFields := &ledger.RegistrationsQuery{Tenants: q.Tenants, Span: q.Span, Pattern: &ledger.KeyPattern{}, Thorough: q.DedupID.Thorough}
	x := &idSearch{r: r, q: asFields, g: &pager{}, began: time.Now(), sought: *q.DedupID}

	if err := r.read(ctx, r.Timeout, idAttempt, x.readActions); err != nil {
		return nil, err
	}
	if x.sought.Released.Topic == "" {
		if err := x.scanMonths(ctx); err != nil {
			return nil, err
		}
	}
	return x.delivery(ctx)
}

// readActions looks among the releases, whose IDs are stored.
func (x *idSearch) readActions(ctx context.Context, s snapshot) (err error) {
	x.tenants, err = tenantNames(ctx, s, x.q.Tenants)
	if err != nil {
		return err
	}
	x.sought.Replays, err = collect(ctx, s, pgx.RowTo[string], newIDReplaysSQL)
	if err != nil {
		return err
	}

	var id uuid.UUID
	var raw ledger.RecordAddress
	rows, _ := s.tx.Query(ctx, releaseIDsSQL, x.sought.ID, len(x.sought.Replays) > 0) // ForEachRow returns the error
	_, err = pgx.ForEachRow(rows, []any{&id, &raw.Topic, &raw.Partition, &raw.Offset}, func() error {
		if x.sought.Is(id) {
			x.sought.Released = raw
		}
		return nil
	})
	return err
}

func (x *idSearch) scanMonths(ctx context.Context) error {
	if err := x.plan(ctx); err != nil {
		return err
	}
	for _, m := range x.months {
		switch err := x.scanMonth(ctx, m); {
		case x.hit != nil:
			return nil
		case errors.Is(err, ledger.ErrTimeout):
			x.open = append(x.open, m.name)
		case err != nil:
			return err
		}
	}
	return nil
}

// scanMonth begins a large month with the last rows of the time range, so that a narrow range is found in time.
func (x *idSearch) scanMonth(ctx context.Context, m month) error {
	if latest := x.r.latestPages(); m.pages > latest && time.Now().Before(x.end) && x.mayScan(ctx, latest) {
		end, err := x.endPage(ctx, m)
		if err != nil {
			return err
		}
		if err := x.scan(ctx, m, rowOriginsInPagesSQL, pageStart(max(end-latest, 0)), pageStart(end)); err != nil || x.hit != nil {
			return err
		}
	}

	if err := x.scan(ctx, m, eventOriginsSQL); err != nil || x.hit != nil {
		return err
	}
	if !x.mayScan(ctx, m.pages) {
		return ledger.ErrTimeout
	}
	return x.scan(ctx, m, rowOriginsSQL)
}

// scan reads through a cursor, so that it can stop at the delivery.
func (x *idSearch) scan(ctx context.Context, m month, sql string, more ...any) error {
	if !time.Now().Before(x.end) {
		return ledger.ErrTimeout
	}
	return x.r.read(ctx, time.Until(x.end), idAttempt, func(ctx context.Context, s snapshot) error {
		if sql == rowOriginsSQL {
			if _, err := s.tx.Exec(ctx, allowScanSQL); err != nil {
				return err
			}
		}
		args := append([]any{m.from, m.to, x.tenants}, more...)
		if _, err := s.tx.Exec(ctx, `declare candidates no scroll cursor for `+sql, args...); err != nil {
			return err
		}

		for time.Now().Before(x.end) {
			if read, err := x.fetch(ctx, s); err != nil || read == 0 || x.hit != nil {
				return err
			}
		}
		return ledger.ErrTimeout
	})
}

func (x *idSearch) fetch(ctx context.Context, s snapshot) (read int64, err error) {
	var c idCandidate
	var o originRead
	rows, _ := s.tx.Query(ctx, `fetch 10000 from candidates`) // ForEachRow returns the error
	tag, err := pgx.ForEachRow(rows, append(o.into(), &c.Scope, &c.Key, &c.version.Client, &c.version.Attempt), func() error {
		c.Origin = o.origin()
		if x.sought.Is(c.id(x.sought.LedgerID)) {
			x.hit = new(c)
		}
		return nil
	})
	return tag.RowsAffected(), err
}

// delivery reads what the ledger has at the address that the search has found.
func (x *idSearch) delivery(ctx context.Context) (*ledger.At, error) {
	q := &ledger.AtQuery{Tenants: x.q.Tenants, Address: x.sought.Released, Since: time.Unix(0, 0)}
	if x.hit != nil {
		q.Address = x.hit.address()
	}
	switch {
	case q.Address == ledger.RecordAddress{}:
		return &ledger.At{Sought: x.sought, NotCovered: x.open}, nil
	case q.Address.Topic == "": // one request can have many keys
		q.Keys = []ledger.Key{{Scope: x.hit.Scope, Key: x.hit.Key}}
	}

	at, err := x.r.At(ctx, q)
	if err != nil {
		return nil, err
	}
	at.Sought = x.sought
	at.Rows = slices.DeleteFunc(at.Rows, func(f ledger.Found) bool { return f.AliasOf != "" || x.isOtherRecord(&f.Origin) })
	at.Events = slices.DeleteFunc(at.Events, func(e ledger.RecordEvent) bool { return x.isOtherRecord(&e.Origin) })
	return at, nil
}

// isOtherRecord reports whether a record only shares the delivery's offset, after the log was truncated.
func (x *idSearch) isOtherRecord(o *ledger.Origin) bool {
	return x.hit != nil && o.Ingress == ledger.IngressKafka && o.Epoch != x.hit.Origin.Epoch
}
