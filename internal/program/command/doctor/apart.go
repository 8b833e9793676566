package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/base/pgtimeout"
	"dedupledger/internal/config"
	"dedupledger/internal/keys/rules"
)

const areaChannels = "channels"

// No index leads from a flow to its rows, so this reads a sample of about 64 MB, or all if $1 is true.
// API calls and imports that bring their own keys stay apart under any rules.
const trafficSQL = `
select split_part(scope, ':', 1) || ':' || flow, bool_or(document_kind is not null or dedup_numbered(key))
from dedup_ledger tablesample system ((
    select case when $1 then 100 else least(100, 100 * 64e6 / (1 + sum(pg_relation_size(c.oid)))) end
    from pg_inherits join pg_class c on c.oid = inhrelid
    where inhparent = 'dedup_ledger'::regclass and c.relname >= 'dedup_ledger_' || to_char(now() - interval '31 days', 'YYYY_MM'))) repeatable (0)
where first_seen_at > now() - interval '31 days' and closed_at is null
  and (document_kind is not null or origin_gate = 1 and (split_part(key, ':', 1) in ('edifact', 'x12') or dedup_numbered(key)))
group by 1
union all
select scope, true from dedup_scope where split_part(scope, ':', 2) = '_documents' and max_window > 0`

// AskTraffic finds the flows of some tenants that have had documents in the last 31 days.
// It finds none if the rules keep no flow apart, because then no traffic leads to a warning.
func AskTraffic(ctx context.Context, q Querier, set *rules.Set, deep bool, wanted func(tenant string) bool) (rules.Traffic, error) {
	if !set.MayKeepApart() {
		return rules.Traffic{}, nil
	}

	rows, _ := q.Query(ctx, trafficSQL, deep) // ForEachRow returns the error
	traffic, scope, numbered := rules.Traffic{}, "", false
	if _, err := pgx.ForEachRow(rows, []any{&scope, &numbered}, func() error {
		if tenant, _, _ := strings.Cut(scope, ":"); wanted(tenant) {
			traffic[scope] = numbered
		}
		return nil
	}); err != nil {
		return nil, fmt.Errorf("listing the flows with documents: %w", err)
	}
	return traffic, nil
}

// JudgeTraffic warns of the flows of a hub with the preset that keep their documents apart.
func JudgeTraffic(c *config.Config, set *rules.Set, traffic rules.Traffic) (fs Findings) {
	const shown = 10
	intended, _ := rules.MatchScopes(c.SeparateFlows...) // checked when the configuration was loaded
	scopes := set.KeptApart(traffic, intended)
	if len(scopes) == 0 {
		return nil
	}
	more := ""
	if len(scopes) > shown {
		more = fmt.Sprintf(" and %d more", len(scopes)-shown)
		scopes = scopes[:shown]
	}

	repair := fmt.Sprintf(`set aliases: [document] in its rule, in place of aliases: [], and run dedup config activate. `+
		`If it is intended, set separate_flows: ["%s"] (docs/engineer/when-a-document-comes-again.md#channels)`,
		strings.Join(slices.Concat(c.SeparateFlows, scopes), `", "`))
	fs.add(Warn, areaChannels, repair, "%s%s: numbered documents are kept apart: a flow without aliases is outside the preset, "+
		"so a copy in a new envelope or on another flow can pass again", strings.Join(scopes, ", "), more)
	return fs
}

func (p *checker) checkChannels(ctx context.Context) {
	if p.inUse == nil || !p.inUse.Preset().Hub {
		return
	}
	check := func(ctx context.Context) {
		if err := pgx.BeginTxFunc(ctx, p.conn, pgx.TxOptions{BeginQuery: "begin read only; " + pgtimeout.LiftForTransaction}, func(tx pgx.Tx) error {
			traffic, err := AskTraffic(ctx, tx, p.inUse, p.Deep, func(string) bool { return true })
			p.add(JudgeTraffic(p.Config, p.inUse, traffic))
			return err
		}); err != nil {
			p.failed(areaChannels, "", err)
		}
	}
	if p.Deep {
		p.Say("reading which flows have documents")
		check(ctx)
	} else {
		p.onLedger(check)(ctx)
	}
}
