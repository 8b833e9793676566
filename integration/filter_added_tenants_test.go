package integration

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

//suite:full
func TestTenantsAreAddedUnderTraffic(t *testing.T) {
	t.Parallel()
	addTenants(t, 2)
}

// addTenants starts a filter with each new file, while another keeps its first file throughout.
// Each tenant's orders arrive during the next activation.
func addTenants(t *testing.T, tenants int) {
	t.Helper()
	b := newBundle(t, setup{Partitions: 2})
	f := b.start(t, 0, oneSession)
	first := order("acme:edi", "0", 5)
	require.Equal(t, []string{"NEW"}, b.verdictsOf(t, first))
	f.term(t)
	flows := "  - {match: 'acme:*', with_date: true}\n"
	changed := b.configWith(t, "first.yaml", flows)
	changed.command(t, nil, "config", "activate")
	f = changed.start(t, 0, oneSession)

	var sent []message
	for i := range tenants {
		flows += fmt.Sprintf("  - {match: 't%d:*', namespace: all}\n", i)
		b.configWith(t, "next.yaml", flows).start(t, 1, oneSession, "DEDUP_PROCESSOR_STATIC_MEMBERSHIP=false").term(t)
		sent = append(sent, order(fmt.Sprintf("t%d:as2", i), "1", 5), order("acme:edi", strconv.Itoa(i+1), 5))
		b.produce(t, append([]message{first, order(fmt.Sprintf("t%d:sftp", i), "1", 5)}, sent...)...)
	}
	b.awaitDrained(t)
	require.Len(t, b.committedIn(t, b.clean...), 1+len(sent))
	require.EqualValues(t, tenants, b.sumOf(t, `select count(distinct scope) from dedup_ledger where scope like 't%:all'`))
	require.NotContains(t, f.child.Log(), "stopping the filter")
	t.Logf("%d copies held; %d replaced sets", len(b.committedIn(t, b.duplicates)), b.sumOf(t, `select jsonb_array_length(rules->0->'replaced') from dedup_meta`))
	f.term(t)
}
