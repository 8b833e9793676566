package doctor

import (
	"context"
	"slices"

	"github.com/jackc/pgx/v5"
	"github.com/twmb/franz-go/pkg/kadm"
)

const storedEndsSQL = `
select o.key::int, min(o.value::bigint)
from dedup_position, jsonb_each_text(outputs -> $1::text) o
where retired_at is null group by 1`

// tryTransaction runs the test transaction on a partition of a clean topic where it is
// harmless. The transaction adds two offsets. On a partition whose log starts after an
// output offset stored in a position, recovery would take them for deleted outputs and
// block the raw partition.
func (p *checker) tryTransaction(ctx context.Context) Trial {
	all, err := p.adm.ListTopics(kadm.WithAuthorizedOps(ctx))
	if err != nil {
		return Trial{}
	}
	var t Trial
	for _, name := range all.Names() {
		clean, err := p.router.Clean(name)
		if err != nil || !all.Has(clean) {
			continue
		}
		starts, err := p.adm.ListStartOffsets(ctx, clean)
		if err != nil {
			return Trial{Topic: clean, Err: err}
		}
		if safe := p.safePartitions(ctx, clean, starts[clean]); len(safe) > 0 {
			return Try(ctx, p.clientOptions(), p.Config.Kafka.Group, clean, slices.Min(safe))
		}
		if err := starts.Error(); err != nil {
			return Trial{Topic: clean, Err: err}
		}
		t.Unsafe = true
	}
	return t
}

// safePartitions asks PostgreSQL only if retention has moved the start of every partition.
func (p *checker) safePartitions(ctx context.Context, topic string, starts map[int32]kadm.ListedOffset) (safe []int32) {
	for n, start := range starts {
		if start.Err == nil && start.Offset == 0 {
			safe = append(safe, n)
		}
	}
	if len(safe) > 0 {
		return safe
	}
	stored, err := p.storedEnds(ctx, topic)
	for n, start := range starts {
		if at, ok := stored[n]; err == nil && start.Err == nil && (!ok || at >= start.Offset) {
			safe = append(safe, n)
		}
	}
	return safe
}

// storedEnds returns the lowest output offset that a position holds for each partition.
func (p *checker) storedEnds(ctx context.Context, topic string) (map[int32]int64, error) {
	conn, err := p.tiers.Connect(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close(context.WithoutCancel(ctx)) }() // nothing was written
	rows, _ := conn.Query(ctx, storedEndsSQL, topic)              // ForEachRow returns the error
	stored := map[int32]int64{}
	var n int32
	var at int64
	_, err = pgx.ForEachRow(rows, []any{&n, &at}, func() error {
		stored[n] = at
		return nil
	})
	return stored, err
}
