package integration

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

func (p *processedFolder) date(t *testing.T, name string, at time.Time) {
	t.Helper()
	require.NoError(t, os.Chtimes(filepath.Join(p.dir, name), at, at))
}

// importAs requires an exit code, and returns what the import wrote to stderr.
func (p *processedFolder) importAs(t *testing.T, tenant string, code int, flags ...string) string {
	t.Helper()
	r := p.try(t, nil, append([]string{"import", "--documents", p.dir, "--scope", tenant + ":as2"}, flags...)...)
	require.Equal(t, code, r.code, r.stderr)
	return r.stderr
}

//suite:full
func TestAnImportNoticesWrongFileTimes(t *testing.T) {
	t.Parallel()
	p := newProcessedFolder(t, "")
	p.save(t, "old", 500, processedFile(1, processedInvoice(1, 1, 100)))
	require.Contains(t, p.importAs(t, "acme", 1), "nothing was imported")

	p.save(t, "order", 9, processedFile(2, processedOrder(0)))
	p.save(t, "change", 8, processedFile(3, processedOrder(1)))
	require.NotContains(t, p.importAs(t, "acme", 0, "--dry-run"), "warning")

	t.Log("a slow copy has put the change before its order, beside a file with its real time")
	p.date(t, "change", p.today.Add(-2*time.Second))
	p.date(t, "order", p.today.Add(-time.Second))
	require.Regexp(t, `(?s)/order .*/change.*wrong order`, p.importAs(t, "acme", 0, "--dry-run"))

	p.date(t, "old", time.Date(1980, 1, 1, 0, 0, 0, 0, time.UTC))
	require.Contains(t, p.importAs(t, "acme", 1), "old is dated 1980-01-01")

	p.save(t, "keys.csv", 0, []byte("scope,key,sha256,first_seen\nacne:as2,1,"+strings.Repeat("a", 64)+",1980-01-01\n"))
	keys := p.try(t, nil, "import", p.dir+"/keys.csv", "--reason", "test")
	require.Equal(t, 1, keys.code)
	require.Regexp(t, `(?s)mean acme.*nothing was imported`, keys.stderr)
}

//suite:full
func TestMistypedTenantsAreNamed(t *testing.T) {
	t.Parallel()
	p := newProcessedFolder(t, "")
	p.f = p.start(t, 0, oneSession)
	p.save(t, "invoice", 1, processedFile(1, processedInvoice(1, 1, 100)))
	sendAs := func(tenant string) string {
		r := p.try(t, nil, "send", p.dir, "--topic", p.raw[0], "--scope", tenant+":sftp", "--wait=2m")
		require.Zero(t, r.code, r.stderr)
		return r.stderr
	}

	require.Contains(t, p.importAs(t, "bta", 0, "--dry-run"), "bta is a new tenant")
	require.Contains(t, p.importAs(t, "bta", 0), "bta is a new tenant")
	require.Contains(t, sendAs("beta"), "mean bta?")
	p.importAs(t, "gamma", 0)
	require.Empty(t, p.importAs(t, "gamma", 0))
	require.Contains(t, sendAs("Gamma"), "mean gamma?")
	require.Regexp(t, `(?s)case.*: Gamma and gamma\n.*no traffic yet: bta, gamma\n`, p.try(t, nil, "doctor").stdout)

	require.NotContains(t, sendAs("gamma"), "new tenant")
	for _, mistyped := range []string{"bta", "Gamma"} {
		p.command(t, []string{"DEDUP_POSTGRES_URL=" + p.db.OwnerURL}, "tenant", "erase", mistyped, "--live", "--reason", "mistyped")
	}
	require.NotRegexp(t, `(?m)^\S+ +tenants `, p.try(t, nil, "doctor").stdout)
	require.Contains(t, p.importAs(t, "bta", 0), "mean beta?")
	require.Empty(t, p.importAs(t, "bta", 0), "an erased tenant can come back")
}

//suite:full
func TestExplainSaysThatACopyWasOnlyObserved(t *testing.T) {
	t.Parallel()
	p := newProcessedFolder(t, `- {match: "acme:*", mode: observe}`)
	p.f = p.start(t, 0, oneSession)
	observed := p.arrives(t, ledger.OutcomeDelivered, processedFile(1, processedInvoice(1, 1, 100)))
	p.changeRules(t, "mode: observe", "mode: enforce")
	held := p.arrives(t, ledger.OutcomeResend, processedFile(2, processedInvoice(1, 1, 100)))
	enforced := p.arrives(t, ledger.OutcomeDelivered, processedFile(3, processedInvoice(2, 1, 100)))

	require.Contains(t, p.command(t, p.f.server(), "explain", observed), "It was only observed")
	require.Contains(t, p.command(t, p.f.server(), "explain", held), "first copy was only observed")
	require.NotContains(t, p.command(t, p.f.server(), "explain", enforced), "only observed")
}
