package doctor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/feature/audit/explain"
	"dedupledger/ledger"
	"dedupledger/topics"
)

const areaRecords = "records"

// invalidSQL finds the open INVALID records of the last day among the latest 50 offsets of
// each partition. It probes an index, so its cost does not depend on their number.
const invalidSQL = `
with latest as (
    select p.topic_id, p.topic, least(p.d_offset, 50) as offsets, s.*
    from dedup_position p, lateral (
        select coalesce(array_agg(s.reason::text), '{}') as reasons, min(s.seen_at) as since from dedup_sighting s
        where s.origin_topic = p.topic_id and s.origin_partition = p.partition and s.origin_offset between p.d_offset - 50 and p.d_offset - 1
          and s.state = 'open' and s.status = 'INVALID' and s.seen_at > now() - interval '1 day') s)
select topic, sum(offsets)::bigint, sum(cardinality(reasons))::bigint, date_trunc('hour', min(since), 'UTC')::text,
       (select coalesce(mode() within group (order by r), '') from latest o, unnest(o.reasons) r where o.topic_id = l.topic_id)
from latest l group by topic_id, topic having sum(cardinality(reasons)) >= 5 order by topic`

// invalidShareSQL is the share of INVALID records of a scope, or of all if that is empty.
const invalidShareSQL = `
select coalesce(sum(count) filter (where status = 'INVALID') / nullif(sum(count), 0), 0)::float8
from dedup_hour where hour >= $1::text::timestamptz and $2::text in (scope, '')`

// invalidTopic describes the INVALID records among a topic's latest offsets.
type invalidTopic struct {
	Topic            string
	Offsets, Invalid int64
	Since, Reason    string
}

// MostlyInvalid reports the raw topics whose latest records are nearly all INVALID.
func MostlyInvalid(ctx context.Context, q Querier, router *topics.Router) (fs Findings, err error) {
	rows, _ := q.Query(ctx, invalidSQL) // CollectRows returns the error
	all, err := pgx.CollectRows(rows, pgx.RowToStructByPos[invalidTopic])
	if err != nil {
		return nil, fmt.Errorf("reading the latest INVALID records: %w", err)
	}
	for _, t := range all {
		mostly, err := t.mostly(ctx, q, router)
		if err != nil {
			return nil, fmt.Errorf("reading the hourly counts: %w", err)
		}
		if mostly {
			fs.add(Fail, areaRecords, Fix(t.Reason)+" "+afterFix(router, t.Topic, t.Reason),
				"%s: nearly all of its latest records are INVALID, most often %s", t.Topic, t.Reason)
		}
	}
	return fs, nil
}

// NoteReplacedIDs makes a finding about a topic's records a warning, if the topic has a new ID that awaits
// its activation. That is the first step of their repair.
func (f *Finding) NoteReplacedIDs(replaced []string) {
	topic, _, _ := strings.Cut(f.Text, ":")
	if f.Area != areaRecords || !slices.Contains(replaced, topic) {
		return
	}

	f.Level = Warn
	f.Text += ", under the rules that are still active"
	if next := strings.LastIndex(f.Repair, " Then "); next >= 0 {
		f.Repair = "Activate the new ID." + f.Repair[next:]
	}
}

// afterFix says what to do with a topic's dead letters. NoteReplacedIDs looks for its first word.
func afterFix(router *topics.Router, topic, code string) string {
	redrive := "dedup redrive --reason-code " + code + " --reason ..."
	if !router.NamesScope(topic) {
		return "Then have the producer send the records again, and dismiss the dead letters. " + redrive + " --write-to-source appends them to " +
			topic + " instead, where its other consumers get them twice; it refuses a compacted topic."
	}
	return "Then send the dead letters again with " + redrive + ", or dismiss them."
}

// mostly decides by offsets if it can. But transaction markers take up to every other offset,
// so the hourly counts decide the rest: those of the topic's fixed scope, or else of all scopes.
func (t *invalidTopic) mostly(ctx context.Context, q Querier, router *topics.Router) (bool, error) {
	const nearlyAll = 0.9
	density, account := float64(t.Invalid)/float64(t.Offsets), ""
	switch scope, fixed := router.FixedScope(t.Topic); {
	case !router.IsRaw(t.Topic):
		return false, nil
	case density >= nearlyAll:
		return true, nil
	case fixed:
		account = scope.String()
	case density < nearlyAll/2:
		return false, nil
	}
	rows, _ := q.Query(ctx, invalidShareSQL, t.Since, account) // CollectOneRow returns the error
	share, err := pgx.CollectOneRow(rows, pgx.RowTo[float64])
	return share >= nearlyAll, err
}

// Fix says what to do if many records are INVALID with a reason code.
func Fix(code string) string {
	const chooseID = "dedup try TOPIC suggests an ID, and dedup init TOPIC --id X sets it."

	family, _, _ := strings.Cut(code, ".")
	byCode := map[string]string{
		topics.CodeScopeMalformed: "The records do not name tenant:flow. Correct their producer. Only if the record key means something else and all records are one tenant's, " +
			"give the topic a fixed scope with dedup init TOPIC --scope TENANT:CHANNEL, topics.scopes or topics.scope_from: [topic]; " +
			"dedup try TOPIC shows how. Activate that with --accept TOPIC.",
		topics.CodeTenantMissing:  "The records have no tenant where their topic's entry in topics.ids expects one. Correct their producer, or tenant in that entry.",
		topics.CodeTenantMismatch: "The records name another tenant than their topic. Correct the producer or topics.tenant_from_topic.",
		topics.CodeFlowUnknown:    "No rule matches the records' scope. Add one under flows.",
		ledger.CodeFedByAPI:       "The API feeds this flow. Use another flow, or set entry: both.",
		topics.CodeRecordTooLarge: "Raise topics.max_record_bytes, or send large files by reference.",
		topics.CodeOutputRejected: "The clean topic refuses the records. Run dedup topics check.",
		topics.CodeKeyNotFound:    "The records have no ID where the topic or its flow expects one. " + chooseID,

		string(msgkey.HeaderMissingKey): "The records lack the header dedup-key. Correct their producer, or say where their ID is. " + chooseID,
	}
	byFamily := map[string]string{
		"json":       "The values have no string or number in the fields of the topic's ID, or of the flow's json_pointers. " + chooseID,
		"record_key": "The records have no usable record key. " + chooseID,
		"headers":    "The records lack a usable header of the topic's ID, or of the flow's key_headers. " + chooseID,
	}
	return cmp.Or(byCode[code], explain.Advice(code), byFamily[family],
		"Check that the flow's extractors fit the records: dedup explain on a dead letter shows the result of each.")
}
