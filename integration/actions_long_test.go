//go:build long

package integration

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/client"
)

func TestActionsAfterRetention(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true, Flows: `- {match: "acme:*", extractors: [header], window: 30d}`}), true)
	o.edit(t, "flows:", "builtin_rules: false\nflows:")
	o.f = o.start(t, 0, "DEDUP_DUPLICATES_PAYLOAD_COPIES=1")
	at := o.feed(t, keyed("acme:x", "k", []byte("a")), keyed("acme:x", "k", []byte("b")), keyed("acme:x", "k", []byte("c")),
		keyed("beta:x", "own-key", []byte("d")), keyed("acme:x", "last", []byte("e")))
	o.changeRules(t, "builtin_rules: false", "builtin_rules: true")
	var before kadm.Offsets
	before.AddOffset(o.raw[0], 0, 4, -1)
	deleted, err := o.admin.DeleteRecords(t.Context(), before)
	require.NoError(t, err)
	require.NoError(t, deleted.Error())

	tokens, token := filepath.Join(o.dir, "tokens.yaml"), filepath.Join(o.dir, "token")
	secret, entry, _ := strings.Cut(o.command(t, nil, "token", "new", "beta-ops", "--tenants", "beta", "--roles", "operate"), "\n")
	require.NoError(t, os.WriteFile(tokens, []byte("tokens:\n"+entry), 0o600))
	require.NoError(t, os.WriteFile(token, []byte(secret), 0o600))
	binary, err := shared.binary()
	require.NoError(t, err)
	server := o.launchCommand(t, binary, "serve", "DEDUP_HTTP_TOKENS_FILE="+tokens)
	server.awaitReady(t)
	asBeta := func(args ...string) []string { return append(args, "--server", server.url, "--token-file", token) }
	for _, other := range []string{at[1].String(), at[4].String(), o.duplicates + "/0/0", o.duplicates + "/0/99"} {
		o.refused(t, "can see no record", asBeta("release", other)...)
	}
	o.refused(t, client.CodeScopeForbidden, asBeta("reopen", "acme:x", "k")...)

	redriven := actTwice[client.ResendResponse](t, o, asBeta("redrive", at[3].String())...).Items[0]
	require.Equal(t, "NEW hdr:own-key", redriven.Verdict+" "+redriven.Key)
	require.Equal(t, client.StateReleased, o.resent(t, "release", at[1].String()).State)
	o.refused(t, client.CodePayloadExpired, "release", at[2].String())
	o.refused(t, "retention has deleted offsets 0 to 2", "replay", "--topic", o.raw[0], "--offsets", "0:0-2")
	r := actDone[client.Replay](t, o, "replay", "--topic", o.raw[0], "--offsets", "0:0-4")
	require.Equal(t, []string{"retention has deleted offsets 0 to 3 of " + o.raw[0] + "/0"}, r.Notes)
	var values []string
	for _, rec := range o.committed(t, o.clean[0]) {
		values = append(values, string(rec.Value))
	}
	require.Equal(t, []string{"a", "e", "d", "b", "e"}, values)
}
