package integration

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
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
	b := newBundle(t, setup{Partitions: 1, Flows: `- {match: "acme:{sftp,edi}", aliases: []}`})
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

	for _, scope := range []string{"acme:edi", "acme:sftp"} {
		require.Regexp(t, scope+`.*\n.*aliases: \[\]`, send(scope, "A", "NEW"))
	}
	require.Contains(t, send("acme:as2", "B", "NEW"), "acme:edi", "the copy on the channel is doubled too")
	require.Empty(t, send("solo:edi", "B", "NEW"), "another tenant's flows")
	b.awaitDrained(t)
	require.Regexp(t, `warn +channels +acme:edi, acme:sftp`, b.try(t, env, "doctor", "--deep").stdout)

	t.Log("each remedy is typed as it is printed")
	declared := regexp.MustCompile(`separate_flows: \["acme:edi"`).FindString(doctor())
	typed := fmt.Appendln(nil, declared+"]")
	b.writeConfig(t, setup{Flows: `- {match: "acme:sftp", aliases: [document]}
- {match: "acme:edi", aliases: []}`})
	config, err := os.ReadFile(b.config)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(b.config, append(typed, config...), 0o600))
	f.term(t)
	b.command(t, env, "config", "activate")
	b.start(t, 0, env...)
	require.NotRegexp(t, `warn +channels`, doctor())
	require.Empty(t, send("acme:sftp", "B", "SEEN"))
	require.Empty(t, send("acme:edi", "B", "NEW"))

	env = append(env, "DEDUP_SEPARATE_FLOWS=other:*")
	require.Regexp(t, `(?s)ok +rules .*warn +channels +acme:edi`, doctor(), "a declaration needs no activation")
}
