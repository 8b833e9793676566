package cold

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
	"dedupledger/ledger/cold/internal/query"
)

const openDeadLetters = `s.state = 'open' and s.status = 'INVALID' and s.reason = $1 and s.seen_at >= $2 and s.seen_at < coalesce($3, now())`

const deadLettersSQL = `
select case when s.origin_offset >= ` + query.NamedFrom + ` then p.topic else p.topic_id::text end,
       coalesce($3, now()), s.seen_at, s.origin_topic, s.origin_partition, s.origin_offset
from dedup_sighting s join dedup_position p on p.topic_id = s.origin_topic and p.partition = s.origin_partition
where ` + openDeadLetters + ` and ($4::text[] is null or s.scope = any($4))
  and (s.seen_at, s.origin_topic, s.origin_partition, s.origin_offset) > ($2, $5::text::uuid, $6, $7)
order by 3, 4, 5, 6 limit $8`

// deadLetterCursor is the last dead letter of a page. Until stays fixed, so that a redriven
// record that fails again is not listed again.
type deadLetterCursor struct {
	Until     *time.Time `json:"u"`
	At        time.Time  `json:"a"`
	Topic     uuid.UUID  `json:"t"`
	Partition int32      `json:"p"`
	Offset    int64      `json:"o"`
}

// DeadLetters returns a page of the raw addresses of open dead letters with a reason code.
// The oldest come first, so that of two copies the earlier one becomes NEW.
func (s ActionStore) DeadLetters(ctx context.Context, q *ledger.RecordEventsQuery) (places []string, next string, err error) {
	c := deadLetterCursor{At: q.Since}
	if !q.Until.IsZero() {
		c.Until = &q.Until
	}
	if text, err := base64.RawURLEncoding.DecodeString(q.Cursor); err != nil || len(text) > 0 && json.Unmarshal(text, &c) != nil {
		return nil, "", fmt.Errorf("%w: malformed cursor", ledger.ErrQuery)
	}
	var scopes []string
	var name string
	if !q.Tenants.AllTenants() {
		scopes = []string{}
		rows, _ := s.pool.Query(ctx, `select distinct s.scope from dedup_sighting s where `+openDeadLetters, q.Reason, c.At, c.Until) // ForEachRow returns the error
		_, err = pgx.ForEachRow(rows, []any{&name}, func() error {
			if query.Authorize(q.Tenants, name) == nil {
				scopes = append(scopes, name)
			}
			return nil
		})
	}
	if err == nil {
		rows, _ := s.pool.Query(ctx, deadLettersSQL, q.Reason, c.At, c.Until, scopes, c.Topic.String(), c.Partition, c.Offset, q.Limit)
		_, err = pgx.ForEachRow(rows, []any{&name, &c.Until, &c.At, &c.Topic, &c.Partition, &c.Offset}, func() error {
			places = append(places, fmt.Sprintf("%s/%d/%d", name, c.Partition, c.Offset))
			return nil
		})
	}
	if err != nil {
		return nil, "", s.failed(ctx, "listing dead letters", err)
	}
	if len(places) < q.Limit {
		return places, "", nil
	}
	text, err := json.Marshal(c)
	return places, base64.RawURLEncoding.EncodeToString(text), err
}
