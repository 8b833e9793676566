//go:build long

package integration

import (
	"strings"

	"github.com/stretchr/testify/require"
)

// goLive follows the guide with the samples, as a reader who practises does. It rehearses first.
func goLive(term *terminal) {
	t := term.t
	term.copySamples("archive")
	term.open("operator/deploy")
	term.follow("create role")
	term.follow("dedup init", "raw-ingest.as2", "raw-ingest.edi")
	term.start("dedup run")
	term.run("dedup send archive/1-invoice.edi --scope acme:as2") // as in the quick start
	term.run("rm archive/7-cut-off.edi && for n in 44 45; do sed s/INV-41/INV-$n/ archive/1-invoice.edi > $n.edi; done")

	term.open("start/go-live")
	term.followAll("dedup topics ensure", "dedup import --documents archive --scope birch-trial", "mkdir trial")
	watcher := term.background("", term.find("dedup send trial").line)
	term.run("cp archive/1-invoice.edi 45.edi trial")
	term.await("1 delivered, 1 resent", "dedup report --tenant birch-trial --by month")
	require.NoError(t, watcher.Terminate(t.Context()))
	term.drained()
	term.follow(asOwner)
	term.delivered("clean.trial", 1)

	term.followAll("dedup try", "find", "dedup import", "dedup import", "mkdir in")
	term.find("dedup send in") // threeTenants tests the watcher first
	term.run("cp 44.edi archive && cp archive/1-invoice.edi archive/4-reminder.xml 44.edi 45.edi in")
	term.followAll("find", "comm", "mkdir -p", "xargs")
	require.Contains(t, term.follow("dedup import"), "1 document in 1 file")
	watcher = term.background("", term.find("dedup send in").line)
	term.await("1 delivered, 2 resent, 1 sent to review", "dedup report --tenant birch --by month")
	term.drained()
	term.follow("dedup report")
	term.says("birch", "dedup report --by tenant")
	require.NotContains(t, term.follow("dedup doctor"), "no traffic")
	require.NoError(t, watcher.Terminate(t.Context()))
	require.NotContains(t, watcher.Log(), "WARN")
	require.ElementsMatch(t, []string{term.read("archive/1-invoice.edi"), term.read("45.edi")}, term.unreadByERP("clean.edi"))

	item := strings.Fields(term.run("dedup review -o json | grep -o 'raw-ingest.edi/[0-9/]*'"))[0]
	term.says("Bank account changed", "dedup diff "+item+" archive/3-invoice.xml")
	term.says("using ./dedup.yaml", asOwner+"dedup config activate --dry-run")

	term.stop()
	server := term.background(term.listen, "DEDUP_POSTGRES_URL=postgres://dedup_app@db/dedup dedup serve")
	require.NoError(t, server.Until(t.Context(), func() bool { return strings.Contains(server.Log(), "using ./dedup.yaml") }))
}
