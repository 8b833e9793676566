package query

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

// The parameters up to $11 are those of sightingsWhere. $12: tenants, null is all. $13, $14:
// a scope or null, and a flow that extends it. A dead letter is stored under its flow, not
// under the flow's namespace.
const copiesWhere = `
where ($12::text[] is null or split_part(d.scope, ':', 1) = any($12)) and ($13::text is null or d.scope = $13 or d.flow = $14::text)
  and ` + sightingsWhere + sightingsOrder

// "offset 0" keeps the planner from preferring the index on the time.
const copiesByPayloadSQL = sightingColumns + `
from (select d.* from dedup_payload_events($15::bytea, $1) d
    union all select d.* from ` + eventsOfMonths + ` and d.file_hash = substr($15, 1, 8) and d.payload_sha256 <> $15 offset 0) d` + copiesWhere

// eventsOfMonths skips the months before $1. With $1 itself, the planner could prefer the index on the time.
const eventsOfMonths = `dedup_sighting d where d.seen_at >= ` + firstMonth

const firstMonth = `date_trunc('month', $1::timestamptz at time zone 'UTC') at time zone 'UTC'`

// $15: scopes, null is all; $16: whole keys. $17 to $19: scope, key and first_seen_at of originals that
// were found by an alias.
const copiesOfKeys = `
    select d.* from unnest($15::text[]) x(scope)
    cross join lateral (select d.* from ` + eventsOfMonths + ` and d.scope = x.scope and d.key = any($16::text[]) offset 0) d
    where $15 is not null
    union all select d.* from (select distinct unnest($16)) x(key), dedup_packed_key($15, x.key, ` + firstMonth + `, 'infinity') d
    union all select d.* from (select distinct unnest($16)) x(key)
    cross join lateral (select d.* from ` + eventsOfMonths + ` and hashtext(d.key) = hashtext(x.key) offset 0) d where $15 is null and d.key = x.key
    union all select d.* from (select d.* from ` + eventsOfMonths + ` and d.envelope = any($16) offset 0) d where d.key <> all($16)`

const originals = `unnest($17::text[], $18::text[], $19::timestamptz[]) o(scope, key, first)`

// andOfOriginals adds the copies of those originals to the events d, each once.
const andOfOriginals = `
    where (d.scope, coalesce(d.row_key, d.key), d.row_first_seen_at) in (select * from ` + originals + `) is not true
    union all select (e.event).* from ` + originals + `,
        dedup_row_events_in(o.scope, o.key, o.first, $1, $2) e`

const copiesByKeySQL = sightingColumns + ` from (select d.* from (` + copiesOfKeys + `) d` + andOfOriginals + `) d` + copiesWhere

// No index serves a part of a key. Nearly all events are SEEN under their row's own key, and
// the row counts those. The others have small partial indexes, and only they are scanned.
// $20: prefix; $21, $22, $23: LIKE and ILIKE patterns, and a regular expression or null.
const copiesByPatternSQL = sightingColumns + ` from (select d.* from (select d.* from (` + copiesOfKeys + `
    union all select d.* from dedup_sighting d where d.status like 'DRIFT'` + inRange + ` and (` + keyHasPart + ` or ` + aliasHasPart + ` or d.own_number ~ $23) and (` + envelopeHasPart + `) is not true
    union all select d.* from dedup_sighting d where d.envelope is not null` + inRange + ` and ` + envelopeHasPart + `
    union all select d.* from dedup_sighting d where d.row_key is not null and d.status = 'SEEN'` + partOfKey + `
    union all select d.* from dedup_sighting d where d.state is not null and d.status = 'INVALID' and d.seen_at >= $1 and d.seen_at < $2
        and (d.key <> all($16) and ` + keyHasPart + ` or d.key is null and d.own_number ~ $23)
    offset 0) d where (d.source_name ~ $23 or d.feed is not null and d.sent_by ~ $23) is not true
    union all select d.* from dedup_sighting d where d.seen_at >= $1 and d.seen_at < $2 and d.source_name like $21 and d.source_name ~ $23
    union all select d.* from dedup_sighting d where d.seen_at >= $1 and d.seen_at < $2 and d.feed is not null
        and d.sent_by like $21 and d.sent_by ~ $23 and (d.source_name ~ $23) is not true
    offset 0) d` + andOfOriginals + `) d` + copiesWhere

const (
	partOfKey       = inRange + ` and ` + keyHasPart
	inRange         = ` and d.seen_at >= $1 and d.seen_at < $2 and d.key <> all($16)`
	keyHasPart      = `strpos(d.key, $20) = 1 and ($23::text is null or d.key like $21 and d.key ilike $22 and d.key ~ $23)`
	envelopeHasPart = `strpos(d.envelope, $20) = 1 and ($23::text is null or d.envelope like $21 and d.envelope ilike $22 and d.envelope ~ $23)`
	// A held copy registers no key, so only its event has the number of another document.
	aliasHasPart = `strpos(d.aliases, $20) > 0 and ($23::text is null or d.aliases like $21)
        and exists (select from unnest(string_to_array(d.aliases, ' ')) d(key) where ` + keyHasPart + `)`
)

// The scopes that may have events, by a skip scan of the hourly counts. $1: tenants.
const eventScopesSQL = countedScopes + ` select scope from s where scope is not null union (` + scopesSQL + `)`

// messageOf returns the criteria of q that name a message, and how many there are.
func messageOf(q *ledger.RecordEventsQuery) (m *ledger.RegistrationsQuery, given int) {
	m = &ledger.RegistrationsQuery{
		Tenants: q.Tenants, Scope: q.Scope, Flow: q.Flow, Span: q.Span, Key: q.Key, Prefix: q.Prefix, Pattern: q.Pattern, PayloadSHA256: q.PayloadSHA256,
	}
	return m, criteria(m)
}

// messageID identifies the criteria in a cursor.
func messageID(m *ledger.RegistrationsQuery) string {
	return fmt.Sprint(m.Prefix, m.PayloadSHA256, wholeKeys(m), patternArgs(m))
}

// patternArgs returns $21 to $23.
func patternArgs(m *ledger.RegistrationsQuery) []any {
	if m.Pattern == nil || m.Pattern.Regexp == nil {
		return []any{"", "", nil}
	}
	return matchArgs(m)[3:]
}

// copyRows reads a page of the events of a message. Like a search for rows, it covers the
// longest window by default.
func copyRows(ctx context.Context, s snapshot, q *ledger.RecordEventsQuery, m *ledger.RegistrationsQuery, g *pager) ([]seen, error) {
	if _, err := searchedScopes(ctx, s, m, g); err != nil {
		return nil, err
	}
	names, err := tenantNames(ctx, s, q.Tenants)
	if err != nil {
		return nil, err
	}
	if q.Scope != "" {
		names = []string{ledger.Tenant(q.Scope)}
	}
	others := *q
	others.Scope, others.Flow = "", ""
	args := append(sightingArgs(&others, g), names, OrNull(q.Scope), OrNull(q.Flow))
	if m.PayloadSHA256 != nil {
		return collect(ctx, s, readSeen, copiesByPayloadSQL, append(args, m.PayloadSHA256[:])...)
	}
	var scopes []string
	if names != nil {
		if scopes, err = collect(ctx, s, pgx.RowTo[string], eventScopesSQL, names); err != nil {
			return nil, err
		}
	}
	args = append(args, scopes, append([]string{}, wholeKeys(m)...))
	args = append(args, originalArgs(q.Found)...)
	if !scans(m) {
		return collect(ctx, s, readSeen, copiesByKeySQL, args...)
	}
	return collect(ctx, s, readSeen, copiesByPatternSQL, slices.Concat(args, []any{m.Prefix}, patternArgs(m))...)
}

// timeLeft is the reader's timeout, or less if ctx ends earlier.
func (r *Reader) timeLeft(ctx context.Context) time.Duration {
	if end, limited := ctx.Deadline(); limited {
		return min(r.Timeout, time.Until(end))
	}
	return r.Timeout
}
