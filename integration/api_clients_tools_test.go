//go:build tools

package integration

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/hung"
)

func TestTypeScriptPackage(t *testing.T) {
	t.Parallel()
	dir := installTypeScript(t)
	noServices := func(*testing.T) []string { return nil }
	for name, environment := range map[string]func(*testing.T) []string{
		"package": serveClients, "database": outboxAndBrokers, "patience": noServices, "types": noServices,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			require.Contains(t, runIn(t, dir, environment(t), "node", "--test-reporter=tap", name+".test.mjs"), "# fail 0")
		})
	}
}

// checkAndRegister is the function that services had before there was an API, with
// its cache replaced by a call. It stays as it is: they call it so.
//
//go:embed testdata/checkandregister.ts
var checkAndRegister string

// around is what a service has beside it, and what the test asks of it. The
// function gives up after 2 seconds; that clock stands still, for the machine may be busy.
const around = `
class DedupError extends Error {
  constructor(problem) { super(problem.code); this.problem = problem; }
}
const DEDUP_URL = process.env.URL_OF_DEDUP, TOKEN = process.env.TOKEN_OF_DEDUP;
AbortSignal.timeout = () => new AbortController().signal;
const told = [];
for (const args of JSON.parse(process.env.CALLS)) {
  try { told.push(await checkAndRegister(...args)); } catch (e) { told.push({ error: e.constructor.name, code: e.problem?.code }); }
}
console.log(JSON.stringify(told));
`

// types are the only ones in the function: Node before 22.6 cannot strip them.
var types = regexp.MustCompile(`: (?:string|number|Promise<DedupResult>)`)

// runNode calls the function, once for each list of arguments.
func runNode(t *testing.T, url, token string, calls ...[]any) (told []map[string]any) {
	t.Helper()
	node, err := exec.LookPath("node")
	require.NoError(t, err, "the test of the TypeScript function needs Node: internal/dev/devservices/install.sh installs it")
	file := filepath.Join(t.TempDir(), "service.mjs")
	require.NoError(t, os.WriteFile(file, []byte(types.ReplaceAllString(checkAndRegister, "")+around), 0o600))
	args, err := json.Marshal(calls)
	require.NoError(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), hung.Limit)
	defer cancel()
	c := exec.CommandContext(ctx, node, file)
	c.Env = append(os.Environ(), "URL_OF_DEDUP="+url, "TOKEN_OF_DEDUP="+token, "CALLS="+string(args))
	var stderr bytes.Buffer
	c.Stderr = &stderr
	out, err := c.Output()
	require.NoError(t, err, stderr.String())
	require.NoError(t, json.Unmarshal(out, &told), string(out))
	require.Len(t, told, len(calls))
	return told
}

// TestTypeScriptFunction: the first contract, as services call it: a bare scope that
// the token completes, four members in the answer, and an error that is never a
// verdict.
func TestTypeScriptFunction(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{})
	f := b.serve(t, "DEDUP_HTTP_TOKENS_FILE="+writeTokens(t, "", tokenEntry("as4-gateway", "s3cret", "[acme]", "[register]")))
	told := runNode(t, f.url, "s3cret",
		[]any{"as4", "5f6b1c1e-0a52-4f0e-9c1d-77aa@c2.example", shaOne},
		[]any{"as4", "5f6b1c1e-0a52-4f0e-9c1d-77aa@c2.example", shaOne},
		[]any{"as4", "5f6b1c1e-0a52-4f0e-9c1d-77aa@c2.example", shaTwo, 60},
		[]any{"as4", "other", shaOne, 60},
		[]any{"beta:as4", "other", shaOne},
		[]any{"as4", "other", "41ab"},
		[]any{"as4", "other", shaOne, 0},
	)
	short := make([]map[string]any, len(told))
	for i, one := range told {
		short[i] = map[string]any{"status": one["status"], "drift": one["payloadHashDrift"], "retries": one["retryCount"]}
		if one["error"] != nil {
			short[i] = map[string]any{one["error"].(string): one["code"]}
		}
	}
	require.Equal(t, []map[string]any{
		{"status": "NEW", "drift": false, "retries": 0.0},
		{"status": "SEEN", "drift": false, "retries": 1.0},
		{"status": "SEEN", "drift": true, "retries": 2.0},
		{"status": "NEW", "drift": false, "retries": 0.0},
		{"DedupError": "scope.forbidden"},
		{"DedupError": "payload_sha256.malformed"},
		{"DedupError": "ttl.out_of_range"},
	}, short)
	require.Equal(t, told[0]["firstSeenAt"], told[1]["firstSeenAt"])
	require.Equal(t, 30*24*time.Hour, between(t, told[0]))
	require.Equal(t, time.Minute, between(t, told[3]))
	require.Equal(t, "DedupError", runNode(t, f.url, "wrong", []any{"as4", "third", shaOne})[0]["error"])
	f.term(t)
}

// between is how long a window is open.
func between(t *testing.T, told map[string]any) time.Duration {
	t.Helper()
	var at [2]time.Time
	for i, member := range []string{"firstSeenAt", "expiresAt"} {
		text, _ := told[member].(string)
		var err error
		at[i], err = time.Parse(time.RFC3339, text)
		require.NoError(t, err)
	}
	return at[1].Sub(at[0])
}
