package archive

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"dedupledger/internal/feature/archive/store"
	"dedupledger/internal/keys/rules"
)

const (
	sumsFile = "SHA256SUMS"
	moveFile = "ledger.json"
)

// Move describes an export, and has what else decides the tenant's verdicts.
type Move struct {
	Tenant string          `json:"tenant"`
	Online *manifest       `json:"online"`
	Rules  rules.KeyRules  `json:"rules"`
	Tables json.RawMessage `json:"tables"` // rows of the small tables, as SQL reads and writes them
	Open   []OpenItem      `json:"open"`
}

// OpenItem is a review item that only the exporting ledger can act on, because its topics have the record.
type OpenItem struct {
	Place  string `json:"place"`
	Status string `json:"status"`
	Scope  string `json:"scope"`
	Key    string `json:"key"`
}

// %[1]s selects the tenant's rows.
const describeMoveSQL = `
with scopes as (select scope, gate, max_window from dedup_scope where %[1]s),
positions as (
    select topic_id, partition, topic, group_name, d_epoch, d_offset from dedup_position
    where topic_id in (select origin_topic from dedup_ledger where %[1]s union select origin_topic from dedup_event where %[1]s))
select (select rules from dedup_meta), json_build_object(
    'scopes', array(select s from scopes s), 'positions', array(select p from positions p),
    'destinations', array(select d from dedup_destination d where %[1]s),
    'gaps', array(select to_jsonb(g) - 'note' from dedup_gap g where topic_id in (select topic_id from positions)),
    'rejections', array(select a from dedup_action a join scopes s on s.scope = a.scope where a.kind = 'reject' and a.detail ? 'rejected'),
    'answers', array(select a.doc from (select doc, doc->>'scope' collate "C" as scope from dedup_decision where kind = 'feed.answer') a where %[1]s),
    'releases', array(select r from dedup_resend r join scopes s on s.scope = r.doc->>'scope'
                      where r.doc->>'kind' = 'release' and r.state <> 'failed' and r.queued_at > now() - make_interval(secs => (select max(max_window) from scopes)))),
    to_json(array(
        select json_build_object('status', status, 'scope', split_part(scope, ':', 1) || ':' || flow, 'key', key, 'place',
               coalesce(p.topic || '/' || origin_partition || '/' || origin_offset,
                        case origin_gate when 3 then origin_client || origin_attempt else concat('api:', origin_client, '/', origin_attempt) end))
        from (select * from dedup_sighting
              union all select i.* from dedup_decision r, dedup_rejection_item(r) i where r.item_state = 'open') item
        left join positions p on (p.topic_id, p.partition) = (origin_topic, origin_partition)
        where %[1]s and state = 'open' order by seen_at, origin_offset))`

func (a *Archive) describeMove(ctx context.Context, o *TenantOptions, online *manifest) ([]byte, error) {
	m := Move{Tenant: o.Tenant, Online: online}
	a.step("listing releases and open items", 0)
	if err := a.Conn.QueryRow(ctx, fmt.Sprintf(describeMoveSQL, o.where())).Scan(&m.Rules, &m.Tables, &m.Open); err != nil {
		return nil, err
	}
	m.Rules = m.Rules.OfTenant(o.Tenant, time.Now())
	return json.Marshal(m)
}

// readMove checks every file that an import reads, so that a damaged export changes nothing.
func (a *Archive) readMove(ctx context.Context, from store.Store) (*Move, error) {
	sums, _, err := from.Read(ctx, sumsFile)
	if err != nil { // an import needs no archived month
		if sums, _, _ = from.Read(ctx, sumsFile+".incomplete"); sums == nil {
			return nil, err
		}
	}
	text, _, err := from.Read(ctx, moveFile)
	if err != nil {
		return nil, err
	}
	var m Move
	if !strings.Contains(string(sums), hashOf(text)) || json.Unmarshal(text, &m) != nil || m.Online == nil || CheckTenant(m.Tenant) != nil {
		return nil, fmt.Errorf("%s: %w", moveFile, errChanged)
	}
	return &m, a.each(ctx, "checking files", len(m.Online.Files), func(ctx context.Context, i int) error {
		_, _, err := m.Online.Files[i].fetch(ctx, from, m.Online.Month)
		return err
	})
}
