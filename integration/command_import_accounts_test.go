package integration

import (
	"encoding/json"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/ledger"
)

func (p *processedFolder) diffOf(t *testing.T, code int, args ...string) (d client.Diff) {
	t.Helper()
	r := p.try(t, p.f.server(), append([]string{"diff", "-o", "json"}, args...)...)
	require.Equal(t, code, r.code, r.stderr)
	require.NoError(t, json.Unmarshal([]byte(r.stdout), &d), r.stderr)
	return d
}

//suite:full
func TestAChangedCopyIsCheckedAgainstItsImportedOriginal(t *testing.T) {
	t.Parallel()
	p := newProcessedFolder(t, "")
	p.save(t, "März 1.edi", 9, processedFile(1, processedInvoice(1, 1, 100), processedInvoice(2, 2, 100)))
	p.save(t, "order.edi", 8, processedFile(2, processedOrder(0)+"FII+OR+1'"))
	p.save(t, "change.edi", 7, processedFile(3, processedOrder(1)+"FII+OR+2'"))
	p.bring(t, 0)
	p.f = p.start(t, 0, oneSession)
	require.Contains(t, p.printed(t, "search", "März 1.edi"), "INV-2")
	require.Contains(t, p.printed(t, "search", "change.edi"), "PO-1")

	amount := p.arrives(t, ledger.OutcomeReview, processedFile(4, processedInvoice(1, 1, 200)))
	account := p.arrives(t, ledger.OutcomeReview, processedFile(5, processedInvoice(2, 1, 100)))
	changeBack := p.arrives(t, ledger.OutcomeReview, processedFile(6, processedOrder(0)+"FII+OR+1'"))
	for item, want := range map[string]struct{ bank, file, advice string }{
		amount:     {client.BankUnchanged, "März 1.edi", "account is unchanged"},
		account:    {client.BankChanged, "März 1.edi", "Call the partner"},
		changeBack: {client.BankChanged, "change.edi", "Call the partner"},
	} {
		d := p.diffOf(t, 1, item)
		require.Equal(t, want.bank, d.BankAccount)
		require.Contains(t, d.Summary, "“"+filepath.Base(p.dir)+"/"+want.file)

		explained := p.printed(t, "explain", item)
		require.Regexp(t, "Advice: .*"+want.advice, explained)
		require.Regexp(t, "Advice: .*"+want.file, explained)
		require.NotContains(t, explained, "fields are unchanged")
		require.Equal(t, want.bank, p.resent(t, "release", item, "--dry-run").BankAccount)
		require.Equal(t, want.bank, p.diffOf(t, 0, item, p.dir+"/"+want.file).BankAccount)
	}
	require.NotContains(t, p.printed(t, "review", "--changes"), "could not be checked")
	require.Contains(t, p.try(t, p.f.server(), "explain", account, "-o", "html").stdout, "another bank account")

	d := p.diffOf(t, 0, p.dir+"/März 1.edi", amount)
	require.Contains(t, d.Original.From, "(1 of 2)")
	require.Len(t, d.Changes, 1)
	require.Contains(t, d.Summary, "100 → 200")
	require.Contains(t, p.try(t, p.f.server(), "diff", changeBack, p.dir+"/März 1.edi").stderr, "0 of the 2")

	t.Log("an import by release 0.7.0 names its file too")
	p.asOwner(t, `update dedup_ledger set source_name = null, accounts_hash = null`)
	d = p.diffOf(t, 1, amount)
	require.Equal(t, client.BankUnchecked, d.BankAccount)
	require.Contains(t, d.Summary, "März 1.edi")
}
