package cold

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"dedupledger/internal/core/state"
	"dedupledger/ledger"
	"dedupledger/ledger/cold/internal/query"
	"dedupledger/migrations"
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

var advanceResendSQL = `
select held from dedup_advance_resend($1::jsonb->'requests', $1::jsonb->>'step') held
where ` + migrations.Guard()

// resendRequest is what dedup_as_request reads.
type resendRequest struct {
	*state.Resend
	Compared map[string]*bool `json:"compared,omitzero"`
	Revised  bool             `json:"revised"`
}

func requestOf(r *state.Resend) resendRequest {
	if r.Document == nil {
		return resendRequest{Resend: r}
	}
	return resendRequest{Resend: r, Compared: r.Document.Compared, Revised: r.Document.Revised}
}

// Held compares a release or redrive with the ledger at one of its steps.
func (s ActionStore) Held(ctx context.Context, r *state.Resend, step string) (state.Held, error) {
	held, err := s.HeldPage(ctx, []*state.Resend{r}, step)
	if err != nil {
		return state.Held{}, err
	}
	return held[0], nil
}

// HeldPage is Held for one or more resends from the start of a page, which must not be empty. The caller asks
// again for the others. A resend that changes the ledger is answered alone, so the caller may discard any answer
// but the first.
func (s ActionStore) HeldPage(ctx context.Context, page []*state.Resend, step string) (held []state.Held, err error) {
	requests := make([]resendRequest, len(page))
	for i, r := range page {
		requests[i] = requestOf(r)
	}

	err = s.run(ctx, "looking up deliveries", advanceResendSQL, map[string]any{"requests": requests, "step": step}, &held)
	if err == nil && step == state.StepSend {
		err = s.nameFirstVersions(ctx, page, held)
	}
	return held, err
}

// nameFirstVersions sets VersionOf in each answer that lets its resend go.
func (s ActionStore) nameFirstVersions(ctx context.Context, page []*state.Resend, held []state.Held) error {
	var names rowNames
	starts := make([]int, len(held)+1) // of each resend's names
	isCopy := func(i int) bool { return held[i].How == "" && held[i].Compare == nil && page[i].Repeats == uuid.Nil }
	for i := range held {
		if isCopy(i) {
			names.addDocument(page[i], held[i].Neighbor)
		}
		starts[i+1] = len(names.keys)
	}
	ids, err := s.firstIDs(ctx, &names)
	if err != nil {
		return err
	}

	for i := range held {
		r := page[i]
		answer := &held[i]
		own := ids[starts[i]:starts[i+1]]
		switch n := slices.IndexFunc(own, func(id uuid.UUID) bool { return id != uuid.Nil && id != r.ID }); {
		case n >= 0:
			answer.VersionOf = own[n]
		case r.Repeats != uuid.Nil && answer.How == "": // the rejected record has named it
			answer.VersionOf = r.VersionOf
		case isCopy(i) && !answer.Neighbor:
			answer.VersionOf, err = s.repeatedBy(ctx, r, answer.RowKey)
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// The record's event names its row. Without an event it is the key's last row before the release.
const releaseWindowSQL = `
select d.first_seen_at, d.expires_at
from (select) x
left join lateral (select coalesce(s.row_key, s.key) as key, s.row_first_seen_at as first
                   from dedup_event_at($3::text::uuid, $4, $5) s where s.scope = $1 and s.key = $2) e on true
join dedup_ledger d on d.h = dedup_digest($1, coalesce(e.key, $2)) and d.scope = $1 and d.key = coalesce(e.key, $2)
    and d.first_seen_at <= coalesce(e.first, $6)
order by d.first_seen_at desc limit 1`

// ReleaseWindow returns the window in which a released record of a raw topic was a duplicate,
// or zero times if the row is gone.
func (s ActionStore) ReleaseWindow(ctx context.Context, topic uuid.UUID, r *state.Resend) (first, expires time.Time, err error) {
	args := []any{r.Scope, r.Key, topic.String(), r.Raw.Partition, r.Raw.Offset, r.SentAt}
	err = s.read(ctx, "looking up the window of a release", releaseWindowSQL, args, &first, &expires)
	return first, expires, err
}

// CloseReviews takes the records that were sent off the review list.
func (s ActionStore) CloseReviews(ctx context.Context) error {
	for handled := 1; handled > 0; {
		if err := s.read(ctx, "closing review items", `select dedup_close_sent()`, nil, &handled); err != nil {
			return err
		}
	}
	return nil
}
