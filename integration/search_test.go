package integration

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSearchFindsWhatPeopleKnow(t *testing.T) {
	t.Parallel()
	const invoice, slashed = "ubl:inv/vat:DE1/RE-2026-0042/2026-11-02", "ubl:inv/vat:DE1/RE%2F2026%2F7/2026-11-02"
	b := newAPIBundle(t, setup{Flows: `- {match: "acme:as2", key: "ubl:*", namespace: invoices}`})
	f := b.serve(t)
	m, file := order("acme:as2", "77001", 5), filepath.Join(t.TempDir(), "77001.edi")
	require.NoError(t, os.WriteFile(file, m.Value, 0o600))
	for _, key := range []string{invoice, slashed, m.Want.Key, "order-1", "177001"} {
		require.Equal(t, "NEW", f.check(t, "", "acme:as2", key, shaOne).verdict())
	}
	b.asOwner(t, `select dedup_month_1(now() - interval '45 days')`)
	b.asOwner(t, `update dedup_ledger set first_seen_at = now() - interval '45 days' where key = $1`, m.Want.Key)
	for args, want := range map[string]string{
		"RE-2026-0042":                         invoice,
		"re-2026-0042 --scope acme:as2":        invoice,
		"RE-2026-0042 --scope acme:as4":        "",
		"RE-2026-0042 --tenant beta":           "",
		"77001":                                m.Want.Key,
		"order-*":                              "hdr:order-1",
		"ubl:inv/vat:DE1/RE/2026*":             slashed,
		"ubl:inv/vat:DE1/RE/2026/7/2026-11-02": slashed,
		"--file FILE":                          m.Want.Key,
	} {
		t.Run(args, func(t *testing.T) {
			t.Parallel()
			require.ElementsMatch(t, strings.Fields(want), b.csv(t, f, strings.Fields("search --thorough "+strings.Replace(args, "FILE", file, 1))...)["key"])
		})
	}
	require.Equal(t, invoice, items(t, f.asked(t, "/v1/registrations", "q", "RE-2026-0042", "thorough", "true"))[0]["key"])
	require.Regexp(t, `Nothing found from \d{4}-.* to \d{4}-.*\n.*key hdr:4711\n.*keys with the field 4711`, b.try(t, f.server(), "search", "4711", "--thorough").stderr)
	require.Contains(t, b.try(t, f.server(), "search", "--sha256", strings.Repeat("0", 64)).stderr, "A hash finds only the same bytes")
	require.Contains(t, b.try(t, f.server(), "search", strings.Repeat("0", 64)).stderr, "use --sha256")
	require.Regexp(t, `Counted from \d{4}-.* to \d{4}-`, b.try(t, f.server(), "report").stderr)
}
