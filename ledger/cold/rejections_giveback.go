package cold

import (
	"context"
	"fmt"
	"slices"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"dedupledger/internal/core/state"
	"dedupledger/ledger"
)

const mayRejectSQL = `select cardinality(dedup_behind('{any}', '{both}')) > 0 is true`

// deliveryColumns are those of scanDelivery.
const deliveryColumns = `
select d.scope, d.key, d.first_seen_at, d.expires_at, d.payload_sha256, d.hash_mode, d.origin_gate, d.origin_topic,
       coalesce(d.origin_partition, 0), coalesce(d.origin_epoch, 0), coalesce(d.origin_offset, 0), coalesce(d.origin_attempt, ''),
       v.delivery, v.topic, coalesce(v.partition, 0), coalesce(v.epoch, 0), coalesce(v."offset", 0), coalesce(p.topic, v.topic::text, ''),
       v.rejected or d.closed_at is null and d.expires_at > now(),
       case when v.how = 'release' then not v.queued
            else ((p.w_epoch, p.w_offset) <= (v.epoch, v."offset")) is not true end`

const deliveriesOfRows = `
cross join lateral (select d.* from dedup_ledger d
                    where d.h = dedup_digest(m.scope, m.key) and d.first_seen_at = m.first
                      and d.scope = m.scope and d.key = m.key and d.alias_of is null offset 0) d
cross join lateral dedup_versions(m.scope, m.key, m.first) v
left join dedup_position p on p.topic_id = v.topic and p.partition = v.partition`

// A release that made a row of its own is also one of the row that held it, so newer rows come first.
// A record's release follows its first delivery, even if a recovery has given that a later time.
const deliveriesSQL = deliveryColumns + `
from (select s.scope::text, k.* from dedup_scope s, lateral (
          select coalesce(d.alias_of, d.key)::text as key, d.first_seen_at as first from dedup_ledger d
          where d.h = dedup_digest(s.scope, $2) and d.scope = s.scope and d.key = $2
          union select coalesce(e.row_key, e.key), e.row_first_seen_at from dedup_key_events(s.scope, $2, '-infinity') e where e.status <> 'INVALID') k
      where s.scope > $1 || ':' and s.scope < $1 || ';'
      union
      select r.doc#>>'{document,scope}', jsonb_array_elements_text(r.doc#>'{document,keys}'), (r.doc->>'registeredAt')::timestamptz
      from dedup_resend r where r.id = $3 and split_part(r.doc->>'scope', ':', 1) = $1 and r.doc ? 'registeredAt'
      union
      select r.doc->>'scope', r.doc->>'rowKey', (r.doc->>'firstSeenAt')::timestamptz
      from dedup_resend r where r.id = $3 and split_part(r.doc->>'scope', ':', 1) = $1 and r.doc ? 'repeats'
      union -- a released equal file, by the address of its raw record
      select r.doc->>'scope', r.doc->>'rowKey', (r.doc->>'registeredAt')::timestamptz
      from dedup_event_at($4, $5, $6) e, dedup_resend r
      where r.doc->>'sha256' = encode(e.payload_sha256, 'hex') and (r.doc#>>'{raw,offset}')::bigint = e.origin_offset
        and split_part(r.doc->>'scope', ':', 1) = $1 and r.doc ? 'equalFile' and r.doc ? 'registeredAt'
      order by 3 desc limit 20) m` + deliveriesOfRows + `
where v.gate = 1
order by m.first desc, v.how = 'release' desc, v.at desc`

const giveBackSQL = `
select coalesce(g.action, 0), g.repeated, case when g.facts ? 'item' then coalesce((
    select min(p.topic) || substr(g.facts->>'item', 37) from dedup_position p where p.topic_id::text = left(g.facts->>'item', 36)), 'api') else '' end,
    dedup_rejection_id($7, decode(g.facts->>'sha256', 'hex'))
from dedup_give_back($1, $2, $3, $4, $5, $6, $7, $8, false) g`

// delivery is a record that went to clean.
type delivery struct {
	row             ledger.Entry
	name, topic     string
	raw             ledger.Origin
	live, committed bool
}

func scanDelivery(from pgx.CollectableRow) (d delivery, err error) {
	var payload []byte
	var first, raw uuid.NullUUID
	e, o := &d.row, &d.row.Origin
	err = from.Scan(&e.Scope, &e.Key, &e.FirstSeenAt, &e.ExpiresAt, &payload, &e.HashMode, &o.Ingress, &first, &o.Partition, &o.Epoch, &o.Offset, &o.Attempt,
		&d.name, &raw, &d.raw.Partition, &d.raw.Epoch, &d.raw.Offset, &d.topic, &d.live, &d.committed)
	o.Topic = ledger.TopicID(first.UUID)
	d.raw.Topic = ledger.TopicID(raw.UUID)
	d.raw.Ingress = ledger.IngressKafka
	copy(e.PayloadSHA256[:], payload)
	return d, err
}

// id returns the dedup-id. A release is named by it.
func (d *delivery) id() uuid.UUID {
	if id, err := uuid.Parse(d.name); err == nil {
		return id
	}
	if d.imported() {
		return d.row.FirstID()
	}
	return d.raw.ID()
}

func (d *delivery) imported() bool { return d.topic == "" && uuid.Validate(d.name) != nil }

func (d *delivery) place() string {
	if d.imported() {
		return "import"
	}
	return fmt.Sprintf("%s/%d/%d", d.topic, d.raw.Partition, d.raw.Offset)
}

func (d *delivery) matches(r *state.Rejection) bool {
	if r.ID == uuid.Nil {
		return d.raw.Topic == r.Raw.Topic && d.raw.Partition == r.Raw.Partition && d.raw.Offset == r.Raw.Offset
	}
	return r.ID == d.id() || r.ReplayID != "" && r.ID == uuid.NewSHA1(d.id(), []byte(r.ReplayID))
}

// GiveBack takes back one delivery, so that its version is wanted again.
func (s ActionStore) GiveBack(ctx context.Context, r *state.Rejection) (*state.RejectionResult, error) {
	find := s.findDelivery
	if r.File != nil {
		find = s.findFile
	}
	d, err := find(ctx, r)
	switch {
	case err != nil:
		return nil, err
	case !d.live:
		return nil, state.ErrWindowEnded
	case !d.committed && r.ID == uuid.Nil: // whoever has the ID has read the record
		return nil, ledger.ErrUncommitted
	}

	done := &state.RejectionResult{ID: d.id(), Address: d.place(), Row: d.row}
	answer := s.pool.QueryRow(ctx, giveBackSQL, r.DryRun, r.Actor, r.Reason, d.row.Scope, d.row.Key, d.row.FirstSeenAt, d.name, done.Address)
	var id uuid.UUID
	if err := answer.Scan(&done.Action, &done.Repeated, &done.Item, &id); err != nil {
		return nil, s.failed(ctx, "rejecting a delivery", err)
	}
	if d.imported() {
		done.Address = ledger.RejectedImport + id.String()
	}

	const itemSQL = `select coalesce(item_state, '') from dedup_decision where id = $1`
	return done, s.read(ctx, "looking up a rejection's item", itemSQL, []any{id}, &done.ItemState)
}

// MayGiveBack fails while PostgreSQL may lack deliveries.
func (s ActionStore) MayGiveBack(ctx context.Context) error {
	var behind bool
	if err := s.pool.QueryRow(ctx, mayRejectSQL).Scan(&behind); err != nil {
		return s.failed(ctx, "checking the positions", err)
	}
	if behind {
		return ledger.ErrBehind
	}
	return nil
}

func (s ActionStore) findDelivery(ctx context.Context, r *state.Rejection) (*delivery, error) {
	rows, _ := s.pool.Query(ctx, deliveriesSQL, r.Tenant, r.Key, r.ID, uuid.UUID(r.Raw.Topic), r.Raw.Partition, r.Raw.Offset) // CollectRows returns the error
	all, err := pgx.CollectRows(rows, scanDelivery)
	switch at := slices.IndexFunc(all, func(d delivery) bool { return d.matches(r) }); {
	case err != nil:
		return nil, s.failed(ctx, "listing a key's deliveries", err)
	case len(all) == 0:
		return nil, ledger.ErrNotFound
	case at < 0:
		return s.findReplayed(ctx, *r, all)
	default:
		return &all[at], nil
	}
}

// findReplayed returns the delivery that a replay has sent under r's ID. A consumer need not name that replay.
func (s ActionStore) findReplayed(ctx context.Context, r state.Rejection, all []delivery) (*delivery, error) {
	var replays []string
	if err := s.read(ctx, "listing the replays", `select array(select id::text from dedup_replay)`, nil, &replays); err != nil {
		return nil, err
	}

	for _, r.ReplayID = range replays {
		if at := slices.IndexFunc(all, func(d delivery) bool { return d.matches(&r) }); at >= 0 {
			return &all[at], nil
		}
	}
	return nil, state.ErrNotDelivered
}
