package cold

import (
	"context"
	"errors"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"dedupledger/internal/actions/state"
	"dedupledger/ledger"
	"dedupledger/ledger/cold/internal/query"
)

// read scans one row, within the statement timeout. Without a row it leaves dst unchanged.
func (s ActionStore) read(ctx context.Context, attempt, sql string, args []any, dst ...any) error {
	ctx, cancel := context.WithTimeout(ctx, s.config.StatementTimeout)
	defer cancel()
	if err := s.pool.QueryRow(ctx, sql, args...).Scan(dst...); err != nil && !errors.Is(err, pgx.ErrNoRows) {
		return s.failed(ctx, attempt, err)
	}
	return nil
}

const rawTopicsSQL = `
select jsonb_agg(jsonb_build_object('id', p.topic_id, 'name', p.topic, 'reused', $3 < ` + query.NamedFrom + `, 'sha256', (
    select encode(s.payload_sha256, 'hex') from dedup_sighting s
    where s.origin_topic = p.topic_id and s.origin_partition = p.partition and s.origin_offset = $3 and s.state is not null
    order by s.origin_epoch desc limit 1)) order by p.updated_at)
from dedup_position p where (p.topic = $1 or p.topic_id::text = $1) and p.partition = $2 and p.d_offset > $3::bigint`

// RawTopics returns the topics with the name or ID at.Topic that have had the address, oldest first.
func (s ActionStore) RawTopics(ctx context.Context, at state.Address) (all []state.RawTopic, err error) {
	err = s.read(ctx, "looking up a record address", rawTopicsSQL, []any{at.Topic, at.Partition, at.Offset}, &all)
	return all, err
}

const heldByAPISQL = `
select true from dedup_ledger d
where d.h = $1 and d.scope = $2 and d.key = $3 and d.origin_gate = 2 and d.closed_at is null and d.expires_at > now() limit 1`

// HeldByAPI reports whether the key's live row is an API registration.
func (s ActionStore) HeldByAPI(ctx context.Context, k ledger.Key) (held bool, err error) {
	err = s.read(ctx, "looking up a key", heldByAPISQL, []any{k.Digest(), k.Scope, k.Key}, &held)
	return held, err
}

// The scope lock waits for a registration that has not seen the queued release.
const (
	lockScopeSQL = `select from dedup_scope s where s.scope = $1 for share`
	passedSQL    = `
select exists (
    select from dedup_ledger d, dedup_equal_drifts_1(d.scope, coalesce(d.alias_of, d.key), d.first_seen_at, $5, $6, $7) e
    where d.scope = $1 and d.key = $2 and d.h = $3 and d.first_seen_at = $4 and e.reason = 'correction')`
)

// Passed reports whether the payload of r is a correction of the row that had key k from
// the time first.
func (s ActionStore) Passed(ctx context.Context, k ledger.Key, first time.Time, r *ledger.Registration) (passed bool, err error) {
	if err := s.read(ctx, "waiting for registrations", lockScopeSQL, []any{k.Scope}); err != nil {
		return false, err
	}
	args := []any{k.Scope, k.Key, k.Digest(), first, r.PayloadSHA256[:], r.HashMode, r.CanonicalSHA256[:]}
	err = s.read(ctx, "looking up corrections", passedSQL, args, &passed)
	return passed, err
}

// The record's event names its row. Without an event it is the key's last row before the release.
const releaseWindowSQL = `
select d.first_seen_at, d.expires_at
from (select) x
left join lateral (select coalesce(s.row_key, s.key) as key, s.row_first_seen_at as first from dedup_sighting s
                   where s.scope = $1 and s.key = $2 and s.origin_topic = $3::text::uuid and s.origin_partition = $4 and s.origin_offset = $5 limit 1) e on true
join dedup_ledger d on d.h = dedup_digest_1($1, coalesce(e.key, $2)) and d.scope = $1 and d.key = coalesce(e.key, $2)
    and d.first_seen_at <= coalesce(e.first, $6)
order by d.first_seen_at desc limit 1`

// ReleaseWindow returns the window in which a released record of a raw topic was a duplicate,
// or zero times if the row is gone.
func (s ActionStore) ReleaseWindow(ctx context.Context, topic uuid.UUID, r *state.Resend) (first, expires time.Time, err error) {
	args := []any{r.Scope, r.Key, topic.String(), r.Raw.Partition, r.Raw.Offset, r.SentAt}
	err = s.read(ctx, "looking up the window of a release", releaseWindowSQL, args, &first, &expires)
	return first, expires, err
}

// After a restore, a receipt can be back before recovery has rebuilt the record's event.
// The event exists once the decided offset has passed the record.
//
// A receipt of release 0.2.0 has no topic ID. Among topics of one name, the payload hash and,
// for a release, the tenant and key select its event.
//
// A release also closes the items of the row's other copies with that payload.
const closeReviewsSQL = `
with due as (
    select r.id, r.action, r.doc, p.topic_id, p.partition, (r.doc#>>'{raw,offset}')::bigint o,
           decode(r.doc->>'sha256', 'hex') payload, r.doc->>'kind' = 'release' released
    from dedup_resend r
    join dedup_position p on p.partition = (r.doc#>>'{raw,partition}')::integer
        and coalesce(p.topic_id = (r.doc->>'rawTopicId')::uuid, p.topic = r.doc#>>'{raw,topic}')
    where r.state = 'sent' and (not r.reviewed or r.id = any($1::text[]::uuid[])) and p.d_offset > (r.doc#>>'{raw,offset}')::bigint
    limit 5000 for no key update of r skip locked
), own as (
    select due.*, e.scope is not null as found, coalesce(e.scope, due.doc->>'scope') as scope, coalesce(e.row_key, e.key, due.doc->>'key') as key,
           coalesce(e.row_first_seen_at, (due.doc->>'firstSeenAt')::timestamptz) as first
    from due left join lateral (
        select * from (select * from dedup_sighting s
                       where s.origin_topic = due.topic_id and s.origin_partition = due.partition and s.origin_offset = due.o and s.state is not null
                       union all
                       select * from dedup_sighting s where due.released and s.scope = due.doc->>'scope' and s.key = due.doc->>'key') s
        where (s.origin_topic, s.origin_partition, s.origin_offset, s.payload_sha256) = (due.topic_id, due.partition, due.o, due.payload)
          and (due.doc ? 'rawTopicId' or not due.released
               or (split_part(s.scope, ':', 1), s.key) = (split_part(due.doc->>'scope', ':', 1), due.doc->>'key'))
        limit 1) e on true
), closed as (
    update dedup_sighting s set state = case when own.released then 'released' else 'redriven' end, action = own.action
    from own
    where own.found and s.origin_topic = own.topic_id and s.origin_partition = own.partition and s.origin_offset = own.o
      and s.state in ('open', 'dismissed') and s.payload_sha256 = own.payload
), copies as (
    update dedup_sighting s set state = 'released', action = own.action
    from own
    where own.released and s.scope = own.scope and (s.key = own.key and s.row_key is null or s.row_key = own.key)
      and s.row_first_seen_at = own.first and s.payload_sha256 = own.payload and s.status = 'DRIFT' and s.state in ('open', 'dismissed')
      and (s.origin_topic, s.origin_partition, s.origin_offset) is distinct from (own.topic_id, own.partition, own.o)
)
update dedup_resend r set reviewed = true from due where r.id = due.id and not r.reviewed`

// CloseReviews takes the records that were sent off the review list.
func (s ActionStore) CloseReviews(ctx context.Context) error { return s.CloseReviewsAgain(ctx) }

// CloseReviewsAgain is CloseReviews, and does so once more for
// the resends named, whose copies may have opened items since.
func (s ActionStore) CloseReviewsAgain(ctx context.Context, again ...uuid.UUID) error {
	ctx, cancel := context.WithTimeout(ctx, s.config.StatementTimeout) // safe to cancel: it is repeated
	defer cancel()
	if _, err := s.pool.Exec(ctx, closeReviewsSQL, uuid.UUIDs(again).Strings()); err != nil {
		return s.failed(ctx, "closing review items", err)
	}
	return nil
}
