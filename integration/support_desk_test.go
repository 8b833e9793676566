package integration

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/core/acl"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/program/command/send"
)

// desk is a splitting hub as its clerk maria sees it. Its files come through `dedup send`.
type desk struct {
	rejectingHub
	tokens string
}

func newDesk(t *testing.T) desk {
	t.Helper()
	o := operate(t, newBundle(t, setup{Hub: true, Partitions: 1, NoTopics: true, Flows: `- {match: "acme:sftp", lenient: false}`}), true)
	o.allow(t, devservices.UserFilter, acl.Entry{Resource: acl.Topic, Name: acl.Named("intake." + o.raw[0]), Operation: acl.Write})
	d := desk{rejectingHub: rejectingHub{o, t}}
	d.tokens = writeTokens(t, "", tokenEntry("maria", "maria", `["*"]`, allRoles), tokenEntry("beta", "beta", "[beta]", allRoles),
		tokenEntry("anna", "anna", "[acme]", allRoles))
	d.run()
	return d
}

func (d desk) run() {
	d.f = d.start(d.t, 0, "DEDUP_HTTP_TOKENS_FILE="+d.tokens, patientRedis)
}

// upload sends files in order, given as pairs of sender/name and content, and returns their verdicts.
func (d desk) upload(pairs ...string) []send.Result {
	d.t.Helper()
	folder := d.t.TempDir()
	require.Zero(d.t, len(pairs)%2, "a name lacks its content")
	for i := 0; i+1 < len(pairs); i += 2 {
		path := filepath.Join(folder, fmt.Sprint(i), pairs[i])
		require.NoError(d.t, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(d.t, os.WriteFile(path, []byte(pairs[i+1]), 0o600))
	}

	out := d.command(d.t, nil, "send", folder, "--scope=acme:sftp", "--sender={2}", "--topic", d.raw[0], "--wait=3m", "-o", "json")
	var report struct{ Documents []send.Result }
	require.NoError(d.t, json.Unmarshal([]byte(out), &report))
	return report.Documents
}

// decide runs an action as the clerk, and requires its exit code.
func (d desk) decide(code int, args ...string) string {
	d.t.Helper()
	return d.as("maria", code, append(args, "--reason", "checked")...)
}

func (d desk) openItems() []client.ReviewItem {
	d.t.Helper()
	var page client.ReviewPage
	require.NoError(d.t, json.Unmarshal([]byte(d.as("maria", 0, "review", "-o", "json")), &page))
	return page.Items
}

// received returns what the consumer of clean has.
func (d desk) received() (values []string) {
	for _, rec := range d.committed(d.t, d.clean[0]) {
		values = append(values, string(rec.Value))
	}
	return values
}
