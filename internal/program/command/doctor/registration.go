package doctor

import (
	"context"
	"fmt"
)

const areaLedger = "ledger"

// Tables whose updates or deletes are published, and therefore fail without a replica
// identity. The probe finds only the current month's.
const noIdentitySQL = `
select array(
	select distinct c.oid::regclass::text
	from pg_publication p
	join pg_publication_tables t using (pubname)
	join pg_class root on root.relname = t.tablename and root.relnamespace = 'public'::regnamespace
	join pg_class c on c.oid = root.oid or c.oid in (select inhrelid from pg_inherits where inhparent = root.oid)
	where (p.pubupdate or p.pubdelete) and t.schemaname = 'public' and t.tablename ~ '^dedup_' and c.relkind = 'r' and c.relreplident <> 'f'
	  and not exists (select from pg_index i where i.indrelid = c.oid and (i.indisreplident or i.indisprimary and c.relreplident = 'd'))
	order by 1)`

// checkRegistration runs the ledger's write path.
func (p *checker) checkRegistration(ctx context.Context) {
	p.checkReplicaIdentity(ctx)
	if err := p.tiers.ProbeLedger(ctx); err != nil {
		p.failed(areaLedger, "", err)
		return
	}
	p.found.add(OK, areaLedger, "", "registration works (tried: a new key and a duplicate, as filter and as API, rolled back)")
	var fallback bool
	if err := p.conn.QueryRow(ctx, "select dedup_timeline() < 0").Scan(&fallback); err == nil && fallback {
		p.found.add(OK, areaLedger, "", "WAL functions are unavailable, so a failover is detected by the server's start time")
	}
}

func (p *checker) checkReplicaIdentity(ctx context.Context) {
	var tables []string
	if err := p.conn.QueryRow(ctx, noIdentitySQL).Scan(&tables); err != nil {
		p.failed(areaLedger, "", fmt.Errorf("reading the publications: %w", err))
	}
	for _, table := range tables {
		p.found.add(Fail, areaLedger, "alter table "+table+" replica identity full",
			"%s is in a publication but has no replica identity: PostgreSQL refuses to update it", table)
	}
}
