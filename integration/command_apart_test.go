package integration

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/core/acl"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/hung"
)

//suite:full
func TestDocumentsThatAreKeptApartAreReportedWithRemediesThatWork(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1, Flows: `- {match: "acme:sftp", aliases: []}
- {match: "acme:oftp2", namespace: own}`})
	b.allow(t, devservices.UserFilter, acl.Entry{Resource: acl.Topic, Name: acl.Named(b.raw[0]), Operation: acl.Write})
	env, control := []string{"DEDUP_PRESET=hub", oneSession}, 0
	// send gives each copy a new envelope, and returns the warnings.
	send := func(scope, number, verdict string) string {
		t.Helper()
		control++
		file, invoice := filepath.Join(t.TempDir(), "invoice.edi"), edifactInvoice(fmt.Sprint(control), "0930", 100).Value
		require.NoError(t, os.WriteFile(file, bytes.ReplaceAll(invoice, []byte("RE-2026-0042"), []byte(number)), 0o600))
		r := b.try(t, env, "send", file, "--scope", scope, "--wait", setting.FormatDuration(hung.Limit))
		require.Contains(t, r.stdout, verdict, "%s on %s: %s", number, scope, r.stderr)
		return r.stderr
	}
	doctor := func() string { return b.try(t, env, "doctor").stdout }
	f := b.start(t, 0, env...)
	require.Regexp(t, `^solo is a new tenant.*\n$`, send("solo:edi", "A", "NEW"))
	require.Regexp(t, `^acme is a new tenant.*\n$`, send("acme:as2", "A", "NEW"))
	b.verdictsOf(t, keyed("acme:events", "1", []byte("{}")), keyed("solo:rest", "1", []byte("{}")))
	require.NotRegexp(t, `warn +channels`, doctor())

	for scope, remedy := range map[string]string{"acme:AS2": "channels: ", "acme:edi": "channels: ", "acme:sftp": `aliases: \[\]`, "acme:oftp2": "namespace"} {
		require.Regexp(t, scope+`.*\n.*`+remedy, send(scope, "A", "NEW"))
		send(scope, scope[5:], "NEW")
	}
	require.Contains(t, send("acme:as2", "B", "NEW"), "acme:edi", "the copy on the channel is doubled too")
	require.Empty(t, send("solo:edi", "B", "NEW"), "another tenant's flows")
	require.Contains(t, b.try(t, env, "send", "../examples/inbox/2-batch.edi", "--scope=acme:edi", "--wait=0").stderr, "edi is not a channel")
	b.awaitDrained(t)
	report := doctor()
	require.Regexp(t, `warn +channels +acme:edi`, b.try(t, env, "doctor", "--deep").stdout)
	require.Len(t, regexp.MustCompile(`warn +channels +acme:`).FindAllString(report, -1), 4, report)

	t.Log("each remedy is typed as it is printed")
	var typed []byte
	for _, line := range []string{`channels: \[[^]]*AS2]`, `separate_flows: \[[^]]*edi"]`} {
		typed = fmt.Appendln(typed, regexp.MustCompile(line).FindString(report))
	}
	b.writeConfig(t, setup{Flows: `- {match: "acme:sftp", aliases: [document]}`})
	config, err := os.ReadFile(b.config)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(b.config, append(typed, config...), 0o600))
	f.term(t)
	b.command(t, env, "config", "activate")
	b.start(t, 0, env...)
	require.NotRegexp(t, `warn +channels`, doctor())
	for _, flow := range []string{"AS2", "sftp", "oftp2"} {
		require.Empty(t, send("acme:"+flow, "B", "SEEN"))
	}
	for _, flow := range []string{"AS2", "oftp2"} {
		send("acme:"+flow, flow, "SEEN")
		send("acme:as2", flow, "SEEN")
	}
	require.Empty(t, send("acme:edi", "B", "NEW"))

	env = append(env, "DEDUP_SEPARATE_FLOWS=other:*")
	require.Regexp(t, `(?s)ok +rules .*warn +channels +acme:edi`, doctor(), "a declaration needs no activation")
}

//suite:full
func TestTheImportAndTheWatcherWarnOfAMistypedChannel(t *testing.T) {
	t.Parallel()
	const warning = "sfpt is not a channel"
	w := newWatched(t)
	require.Contains(t, w.try(t, nil, "import", "--documents", "../examples/inbox/1-invoice.edi", "--scope=acme:sfpt", "--dry-run").stderr, warning)
	require.NotContains(t, w.try(t, nil, "import", "--documents", "../examples/inbox/1-invoice.edi", "--scope=acme:sftp").stderr, "kept apart")

	w.scope = "acme:{1}"
	w.watch(t, w.brokers[0])
	w.upload(t, "prices/list", "a;b")
	w.upload(t, "sftp/invoice", sampleInvoice(t, 0))
	for n := 1; n <= 2; n++ {
		w.upload(t, "sfpt/invoice", sampleInvoice(t, n))
		w.awaitFiles(t, "sent/*/*/*/*", 2+n)
	}
	require.Contains(t, w.text(t), warning)
	require.Equal(t, 1, strings.Count(w.text(t), "kept apart"))
}
