package archive

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/feature/archive/store"
)

// counted counts the requests that S3 would receive. It lists the files of earlier months
// without storing them.
type counted struct {
	store.Store
	earlier  []Month
	files    []*file // of each earlier month
	requests atomic.Int64
}

func (c *counted) Put(ctx context.Context, name string, data []byte, o store.PutOptions) error {
	c.requests.Add(1)
	return c.Store.Put(ctx, name, data, o)
}

func (c *counted) Get(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	c.requests.Add(1)
	return c.Store.Get(ctx, name, offset, length)
}

func (c *counted) Read(ctx context.Context, name string) ([]byte, store.Hold, error) {
	c.requests.Add(1)
	return c.Store.Read(ctx, name)
}

func (c *counted) State(ctx context.Context, name string) (store.State, error) {
	c.requests.Add(1)
	return c.Store.State(ctx, name)
}

// Walk costs one request per page of 1,000 names.
func (c *counted) Walk(ctx context.Context, prefix string, visit func(string, int64)) error {
	var names int64
	count := func(name string, size int64) { names++; visit(name, size) }
	for _, m := range c.earlier {
		for i := 0; prefix == DataPrefix && i < len(c.files); i++ {
			count(c.files[i].name(m), c.files[i].Bytes)
		}
	}
	err := c.Store.Walk(ctx, prefix, count)
	c.requests.Add(1 + max(names-1, 0)/1000)
	return err
}

// requests counts a run with nothing due, and one that archives a month, in an archive with two
// files per tenant and month. transfer is what the month's files need: a HEAD, a PUT and a GET each.
func (f *fixture) requests(months, tenants int) (idle, run, transfer int64) {
	c := &counted{Store: f.Store}
	for i := range 2 * tenants {
		c.files = append(c.files, &file{Kind: monthKinds()[i%2], Tenant: fmt.Sprint("t", i/2), Rows: 1, Bytes: 1, SHA256: hashOf(fmt.Append(nil, i))})
	}
	f.Store = c
	f.run(RunOptions{})
	v, err := f.open(f.t.Context())
	require.NoError(f.t, err)
	for i := range months {
		c.earlier = append(c.earlier, monthOf(march.start().AddDate(0, -1-i, 0)))
		require.NoError(f.t, v.publish(f.t.Context(), &manifest{Month: c.earlier[i], Part: 1, Files: c.files}))
	}
	c.requests.Store(0)
	f.run(RunOptions{})
	idle = c.requests.Swap(0)

	f.traffic(march, 2*tenants, tenants)
	f.sql(`insert into dedup_sighting (seen_at, origin_gate, scope, key, status, payload_sha256, flow)
		select last_seen_at, 3, scope, key, 'SEEN', payload_sha256, flow from dedup_ledger`)
	require.Len(f.t, f.run(RunOptions{}), 1)
	exports, err := f.List(f.t.Context(), march)
	require.NoError(f.t, err)
	return idle, c.requests.Load(), 3 * exports[0].Files
}

// BenchmarkRequests leaves out two requests that only S3 gets: for the lifecycle rules, and
// the probe of conditional puts.
func BenchmarkRequests(b *testing.B) {
	for b.Loop() {
		idle, run, transfer := newFixture(b).requests(*benchMonths, *benchTenants)
		b.ReportMetric(float64(idle), "idle-requests")
		b.ReportMetric(float64(run), "run-requests")
		b.ReportMetric(100*float64(run-transfer)/float64(transfer), "%checks")
	}
}

func TestChecksMakeNoRequestPerFile(t *testing.T) {
	t.Parallel()
	const months = 5
	idle, run, transfer := newFixture(t).requests(months, 20)
	require.EqualValues(t, 3, idle)
	require.EqualValues(t, months+7, run-transfer)
}
