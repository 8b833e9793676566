package api

import (
	"encoding/hex"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
)

const order = "UNB+UNOC:3+4098765000014:14+4012345000023:14+261102:0930+77001'UNH+1+ORDERS:D:96A:UN'UNT+2+1'UNZ+1+77001'"

// TestKey: the key of a message without anything being stored.
func TestKey(t *testing.T) {
	t.Parallel()
	b := setup(t)
	ask := func(query, body string, headers ...string) answer {
		return b.send(t, http.MethodPost, "/v1/key"+query, "gw", body, headers...)
	}
	a := ask("", order, "Content-Type", "text/plain")
	require.Equal(t, http.StatusOK, a.status, a.raw)
	sum := msgkey.PayloadSHA256([]byte(order))
	require.Equal(t, "edifact:4098765000014:14/4012345000023:14/77001", a.body["key"])
	require.Equal(t, hex.EncodeToString(sum[:]), a.body["sha256"])
	require.InDelta(t, len(order), a.body["size"], 0)

	require.Equal(t, "hdr:7", ask("", order, "Dedup-Key", "7").body["key"])
	require.Equal(t, "as2:A/1@x", ask("?format=as2", "x", "Message-ID", "<1@x>", "AS2-From", "A").body["key"])
	require.Equal(t, "edifact.no_unb", ask("?format=edifact", "x").body["code"])
	require.Equal(t, "edifact.no_unz", ask("?format=edifact", strings.Split(order, "UNZ")[0]).body["code"])
	require.NotEmpty(t, ask("?format=edifact&lenient=true", strings.Split(order, "UNZ")[0]).body["key"])
	require.Equal(t, "empty_payload", ask("", "").body["code"])
	require.NotEmpty(t, ask("?format=json", `{"id":"7"}`, "X-Dedup-Pointers", "/id").body["key"])

	a = ask("?scope=b2b", order)
	require.Equal(t, http.StatusOK, a.status, a.raw)
	flow := a.body["flow"].(map[string]any)
	require.Equal(t, []any{"acme:b2b", "acme:shared", "30d"}, []any{flow["scope"], flow["ledgerScope"], flow["window"]})
	require.Len(t, flow["tried"], 2)

	for query, code := range map[string]string{
		"?format=edi":               client.CodeFormat,
		"?format=json":              client.CodeQueryMalformed,
		"?scope=as4&format=edifact": client.CodeQueryMalformed,
		"?lenient=perhaps":          client.CodeQueryMalformed,
		"?scope=a:b:c":              client.CodeScopeMalformed,
	} {
		requireProblem(t, ask(query, order), code)
	}
	requireProblem(t, b.send(t, http.MethodPost, "/v1/key?scope=gamma:x", "all", order), rules.FlowUnknown)
	require.Empty(t, b.ledger.chunks)

	secret := recordHeaders(http.Header{"Authorization": {"Bearer x"}, "Cookie": {"x"}, "A": {"1", "2"}})
	for _, name := range []string{"authorization", "cookie"} {
		_, found := secret(name, 0)
		require.False(t, found, name)
	}
	first, _ := secret("a", 1)
	require.Equal(t, "1", string(first))
	_, found := secret("a", 2)
	require.False(t, found)
}
