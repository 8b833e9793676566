//go:build tools

package integration

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/invariants"
	"dedupledger/internal/devservices"
	"dedupledger/topics/acl"
)

// TestConsole runs browser/console.test.js in Chromium against a real filter, and then
// checks what the browser's actions sent to clean.
func TestConsole(t *testing.T) {
	t.Parallel()
	const markup = `<img src=x onerror=alert(1)><b>bold</b>`
	b := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true, Flows: `- {match: "acme:bulk", extractors: [header], window: 36h}`}), true).bundle
	scratch := "scratch." + b.id
	_, err := b.admin.CreateTopic(t.Context(), 1, 1, nil, scratch)
	require.NoError(t, err)
	t.Cleanup(func() { _, _ = b.admin.DeleteTopics(context.WithoutCancel(t.Context()), scratch) })
	b.allow(t, devservices.UserFilter,
		acl.Entry{Resource: acl.Topic, Name: acl.Named(scratch), Operation: acl.Write},
		acl.Entry{Resource: acl.Topic, Name: acl.Named(scratch), Operation: acl.DescribeConfigs})
	tokens := writeTokens(t, "",
		tokenEntry("maria", "operator", `["*"]`, "[read, operate, payload]"),
		tokenEntry("beta", "beta", "[beta]", "[read, operate, payload]"),
		"  - {name: sso, user: auditor, tenants: [acme], roles: [read]}\n")
	f := b.start(t, 0, "DEDUP_HTTP_TOKENS_FILE="+tokens, "DEDUP_HTTP_SEARCH_TIMEOUT=1m",
		"DEDUP_HTTP_USER_HEADER=X-Forwarded-User", "DEDUP_HTTP_TRUSTED_PROXIES=127.0.0.1")
	first, corrected := invariants.Order("acme:edifact", "77001", 5), invariants.Order("acme:edifact", "77001", 6)
	cut := invariants.CutOrder("acme:edifact", "77002")
	first.Time = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	b.produce(t, first, corrected, cut,
		invariants.Keyed("acme:rest", markup, []byte("note")),
		invariants.Keyed("acme:rest", markup, []byte("note "+markup)),
		invariants.Keyed("acme:rest", markup, []byte{0x1f, 0x8b, 8, 0}))
	first.Time = time.Time{}
	for range 20 {
		b.produce(t, first)
	}
	b.produce(t, invariants.Keyed("acme:rest", markup, bytes.Repeat([]byte("a"), 30<<20)))
	bulk := make([]message, 300)
	for i := range bulk {
		bulk[i] = invariants.Keyed("acme:bulk", fmt.Sprintf("bulk-%03d", i), []byte("bulk"))
	}
	b.produce(t, bulk...)
	b.awaitOutputs(t)

	fixture, err := json.Marshal(map[string]string{
		"server": f.url, "raw": b.raw[0], "clean": b.clean[0], "corrected": string(corrected.Value), "markup": markup,
		"drift": b.rawPlaceOf(1), "markupDrift": b.rawPlaceOf(4), "binaryDrift": b.rawPlaceOf(5), "largeDrift": b.rawPlaceOf(26),
		"bulk": "0:27-326", "scratch": scratch, "cut": string(cut.Value), "key": first.Want.Key,
	})
	require.NoError(t, err)
	browser := exec.CommandContext(t.Context(), "node", "--test-reporter=spec", "browser/console.test.js")
	browser.Env = append(os.Environ(), "FIXTURE="+string(fixture))
	out, err := browser.CombinedOutput()
	t.Logf("%s", out)
	require.NoError(t, err, "make test-tools installs Chromium and the npm packages")

	clean, err := invariants.ReadCommitted(t.Context(), b.brokers, b.admin, b.clean[0])
	require.NoError(t, err)
	var values []string
	for _, r := range clean {
		values = append(values, string(r.Value))
	}
	accepted := append([]string{string(first.Value), "note"}, slices.Repeat([]string{"bulk"}, len(bulk))...)
	require.Equal(t, append(accepted, string(corrected.Value), string(first.Value), string(corrected.Value)), values, "the NEW records, the release and the replay of both")
}
