package cli

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// apiServer answers with what a test says and keeps what it was asked.
type apiServer struct {
	status int
	answer string
	asked  *http.Request
	body   map[string]any
}

func (s *apiServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.asked, s.body = r, nil
	text, _ := io.ReadAll(r.Body)
	_ = json.Unmarshal(text, &s.body)
	w.Header().Set("Content-Type", "application/json")
	if s.status != http.StatusOK {
		w.Header().Set("Content-Type", "application/problem+json")
	}
	w.WriteHeader(s.status)
	_, _ = w.Write([]byte(s.answer))
}

func startAPI(t *testing.T) (*apiServer, call) {
	t.Helper()
	s := &apiServer{status: http.StatusOK}
	server := httptest.NewServer(s)
	t.Cleanup(server.Close)
	return s, call{environ: []string{"DEDUP_SERVER=" + server.URL}}
}

const newAnswer = `{"status":"NEW","retryCount":0,"payloadHashDrift":false,"firstSeenAt":"2026-11-29T14:02:11.480Z",
"id":"0f5b0a3e-6c0e-5d0f-9b1a-2f6d7c8e9a10","scope":"acme:as4","key":"hdr:1@x","expiresAt":"2026-12-29T14:02:11.480Z","answeredBy":"cold","sameAttempt":false,"later":1}`

// shaOfAbc is the SHA-256 of "abc" (FIPS 180-2, B.1).
const shaOfAbc = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"

func TestCheckNew(t *testing.T) {
	t.Parallel()
	s, c := startAPI(t)
	s.answer = newAnswer
	file := filepath.Join(t.TempDir(), "m.xml")
	require.NoError(t, os.WriteFile(file, []byte("abc"), 0o600))
	token := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(token, []byte("s3cret\n"), 0o600))
	o := c.run(t, "check", "--scope", "acme:as4", "--key", "1@x", "--payload", file, "--attempt", "sqs:1", "--ttl", "30d",
		"--source", "gw-1", "--fresh", "--exit-code", "--token-file", token)
	require.Equal(t, outcome{code: exitDone, stdout: `verdict       NEW
scope         acme:as4
key           hdr:1@x
id            0f5b0a3e-6c0e-5d0f-9b1a-2f6d7c8e9a10
first seen    2026-11-29T14:02:11.480Z
window until  2026-12-29T14:02:11.480Z
answered by   PostgreSQL
`}, o)
	require.Equal(t, http.MethodPost, s.asked.Method)
	require.Equal(t, "/v1/check-and-register", s.asked.URL.Path)
	require.Equal(t, "Bearer s3cret", s.asked.Header.Get("Authorization"))
	require.Equal(t, "application/json", s.asked.Header.Get("Content-Type"))
	require.Equal(t, map[string]any{
		"scope": "acme:as4", "key": "1@x", "payloadSha256": shaOfAbc, "attempt": "sqs:1", "ttlSeconds": 2592000.0, "sourceService": "gw-1", "fresh": true,
	}, s.body)

	c.stdin = []byte("abc")
	o = c.run(t, "check", "--scope", "as4", "--key", "1@x", "--payload", "-", "-o", "json")
	require.JSONEq(t, newAnswer, o.stdout, "as it was answered")
	require.Equal(t, map[string]any{"scope": "as4", "key": "1@x", "payloadSha256": shaOfAbc}, s.body)
	require.Empty(t, s.asked.Header.Get("Authorization"))
}

func TestCheckExitCodes(t *testing.T) {
	t.Parallel()
	s, c := startAPI(t)
	args := []string{"check", "--scope", "acme:as4", "--key", "1@x", "--sha256", strings.ToUpper(shaOfAbc)}
	for _, want := range []struct {
		drift bool
		code  int
		line  string
	}{{false, exitSeen, "verdict       SEEN\n"}, {true, exitDrift, "verdict       DRIFT\n"}} {
		answer := strings.Replace(newAnswer, "NEW", "SEEN", 1)
		if want.drift {
			answer = strings.Replace(answer, `"payloadHashDrift":false`, `"payloadHashDrift":true`, 1)
		}
		s.answer = answer
		o := c.run(t, append(args, "--exit-code")...)
		require.Equal(t, want.code, o.code)
		require.Contains(t, o.stdout, want.line)
		require.Empty(t, o.stderr)
		require.Equal(t, shaOfAbc, s.body["payloadSha256"])
		require.Equal(t, exitDone, c.run(t, args...).code, "unless it is asked for")
	}
}

// TestCheckWithoutAVerdict: an error is never a verdict.
func TestCheckWithoutAVerdict(t *testing.T) {
	t.Parallel()
	s, c := startAPI(t)
	args := []string{"check", "--scope", "acme:as4", "--key", "1@x", "--sha256", shaOfAbc, "--exit-code"}
	for _, bad := range []struct {
		status         int
		answer, stderr string
	}{
		{
			503, `{"code":"ledger.unavailable","title":"The ledger is unavailable","detail":"PostgreSQL failed or did not respond within 1.8s."}`,
			"dedup: ledger.unavailable: The ledger is unavailable: PostgreSQL failed or did not respond within 1.8s.\n",
		},
		{
			422, `{"code":"ttl.out_of_range","title":"ttlSeconds is out of range","errors":[{"location":"body.ttlSeconds","message":"at most 34560000"}]}`,
			"dedup: ttl.out_of_range: ttlSeconds is out of range; body.ttlSeconds: at most 34560000\n",
		},
		{502, "<html>Bad Gateway</html>", " returned HTTP status 502 without an API error body\n"},
		{307, "", " returned HTTP status 307 without an API error body\n"},
		{200, `{}`, `"" is not a verdict`},
		{200, `{"status":"MAYBE"}`, `"MAYBE" is not a verdict`},
		{200, `no`, "reading the response from http://"},
	} {
		s.status, s.answer = bad.status, bad.answer
		o := c.run(t, args...)
		require.Equal(t, exitFailed, o.code, bad)
		require.Empty(t, o.stdout, bad)
		require.Contains(t, o.stderr, bad.stderr, bad)
	}
	stopped := httptest.NewServer(s)
	stopped.Close()
	o := call{}.run(t, append(args, "--server", stopped.URL)...)
	require.Equal(t, exitFailed, o.code)
	require.Contains(t, o.stderr, "connection refused; start `dedup run`, or check --server or DEDUP_SERVER")
}

func TestCheckUsage(t *testing.T) {
	t.Parallel()
	empty := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(empty, []byte("\n"), 0o600))
	for args, why := range map[string]string{
		"--key 1 --sha256 " + shaOfAbc:                                         "--scope and --key are required",
		"--scope a:b --key 1":                                                  "exactly one of --payload and --sha256 is required",
		"--scope a:b --key 1 --payload - --sha256 x":                           "exactly one of --payload and --sha256 is required",
		"--scope a:b --key 1 --sha256 41ab":                                    `--sha256 "41ab": must be 64 hexadecimal digits`,
		"--scope a:b --key 1 --ttl 500ms --sha256 " + shaOfAbc:                 `--ttl "500ms": must be whole seconds`,
		"--scope a:b --key 1 --ttl ever --sha256 " + shaOfAbc:                  `--ttl "ever": not a duration`,
		"--scope a:b --key 1 --server 127.0.0.1:8080 --sha256 " + shaOfAbc:     "must be http://host:port or https://host:port",
		"--scope a:b --key 1 -o xml --sha256 " + shaOfAbc:                      "write table or json",
		"--scope a:b --key 1 --token-file " + empty + " --sha256 " + shaOfAbc:  "holds no token",
		"--scope a:b --key 1 --token-file /nowhere/t --sha256 " + shaOfAbc:     "reading the token: open /nowhere/t",
		"--scope a:b --key 1 --payload /nowhere/m --server http://127.0.0.1:1": "opening the message: open /nowhere/m",
	} {
		o := call{}.run(t, append([]string{"check"}, strings.Fields(args)...)...)
		require.NotEqual(t, exitDone, o.code, args)
		require.Contains(t, o.stderr, why, args)
		require.Empty(t, o.stdout)
	}
}
