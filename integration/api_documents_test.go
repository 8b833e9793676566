package integration

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/dev/rig"
)

// documentCaller sends documents to one flow of the API.
type documentCaller struct {
	*client.Client
	t *testing.T
}

func callWithDocuments(t *testing.T, f *filter) documentCaller {
	t.Helper()
	c, err := client.New(f.url, client.Options{Token: rig.Secret, Tries: 10})
	require.NoError(t, err)
	return documentCaller{c, t}
}

func (c documentCaller) send(attempt string, m message, process bool) *client.Verdict {
	c.t.Helper()
	v, err := c.CheckDocument(c.t.Context(), &client.DocumentRequest{Scope: "acme:rest", Document: m.Value, Attempt: attempt})
	require.NoError(c.t, err)
	require.Equal(c.t, process, *v.Process, "%s: %+v", attempt, v)
	return v
}

func (c documentCaller) giveBack(attempt string, m message) {
	c.t.Helper()
	v := c.send(attempt, m, true)
	for range 2 {
		_, err := c.Withdraw(c.t.Context(), &client.WithdrawRequest{Scope: v.Scope, Key: v.Key, Attempt: attempt})
		require.NoError(c.t, err)
	}
}

//suite:full
func TestADocumentIsKnownOverHTTPAndKafka(t *testing.T) {
	t.Parallel()
	for name, hub := range map[string]struct {
		flows string
		env   []string
	}{
		"preset":    {env: []string{"DEDUP_PRESET=hub", "DEDUP_CHANNELS=edi,rest"}},
		"namespace": {flows: `- {match: "acme:*", aliases: [document], namespace: all}`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBundle(t, setup{Partitions: 1, Flows: hub.flows})
			filter := b.start(t, 0, hub.env...)
			c := callWithDocuments(t, filter)
			control := 0
			next := func(bgm string, quantity int) message {
				control++
				return documentIn(control, "ORDERS", "220+"+bgm, quantity)
			}
			clean := func(messages ...message) []*kgo.Record {
				b.produce(t, messages...)
				b.awaitDrained(t)
				return (&operated{bundle: b}).committed(t, b.clean[0])
			}

			c.giveBack("failed", next("PO1+9", 1))
			first := c.send("first", next("PO1+9", 1), true)
			passed := clean(next("PO1+9", 1), next("PO1+5", 2), next("PO2+9", 1))
			require.Len(t, passed, 2)
			require.Equal(t, first.ID.String(), header(passed[0], "dedup-version-of"))
			c.send("resent version", next("PO1+5", 2), false)
			c.send("resent", next("PO2+9", 1), false)

			change := next("PO2+5", 2)
			c.giveBack("version", change)
			version := c.send("version", change, true)
			require.Equal(t, header(passed[1], "dedup-id"), version.VersionOf.String())
			require.NotEqual(t, version.VersionOf, version.ID)
			require.True(t, c.send("version", change, true).SameAttempt)
			require.Len(t, clean(change), 2)
			require.Empty(t, (&operated{bundle: b}).committed(t, b.deadLetter))

			// A gateway asks first, and then produces the version.
			change = next("PO2+5", 3)
			c.send("gateway", change, true)
			attempt := ask[string](t, b, "select origin_client || '/gateway' from dedup_sighting where origin_attempt = 'gateway'")
			change.Headers = append(change.Headers, kgo.RecordHeader{Key: "dedup-attempt", Value: []byte(attempt)})
			require.Len(t, clean(change, change), 3)
			c.giveBack("invoice", documentIn(99, "INVOIC", "380+INV1+9", 1))
			require.Regexp(t, `Records in clean 3\b`, b.command(t, hub.env, "report", "--tenant=acme", "--by=month", "--server", filter.url))
		})
	}
}

//suite:full
func TestDocumentsAfterAMoveToThePreset(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1, Flows: `- {match: "acme:*", aliases: [document]}`})
	old := b.start(t, 0)
	b.produce(t, documentIn(1, "ORDERS", "220+PO1+9", 1))
	b.awaitDrained(t)
	old.term(t)
	env := []string{"DEDUP_PRESET=hub", "DEDUP_CHANNELS=edi,rest", "DEDUP_TOPICS_MAX_RECORD_BYTES=1MiB"}
	require.Contains(t, b.command(t, []string{env[0], "DEDUP_CHANNELS=eid,rest"}, "config", "activate", "--dry-run"), "such as edi")
	require.NotContains(t, b.command(t, env, "config", "activate"), "omits flows")
	f := b.serve(t, env...)
	c := callWithDocuments(t, f)
	c.send("resent", documentIn(2, "ORDERS", "220+PO1+9", 1), false)
	c.giveBack("failed", documentIn(3, "ORDERS", "220+PO1+5", 2))

	file := filepath.Join(t.TempDir(), "document")
	check := func(value []byte) result {
		require.NoError(t, os.WriteFile(file, value, 0o600))
		return b.try(t, env, "check", "--server", f.url, "--scope", "acme:rest", "--document", file, "--exit-code")
	}
	change := documentIn(3, "ORDERS", "220+PO1+5", 2).Value
	version := check(change)
	require.Zero(t, version.code, version.stderr)
	require.Contains(t, version.stdout, header((&operated{bundle: b}).committed(t, b.clean[0])[0], "dedup-id"))
	require.Equal(t, 4, check(change).code)

	const stored = "select (select count(*) from dedup_ledger) + (select count(*) from dedup_event)"
	before := ask[int](t, b, stored)
	for code, value := range map[string][]byte{
		"edifact.no_unz": change[:len(change)-20], "empty_payload": {}, "document.batch": bytes.Repeat(change, 2), "record.too_large": make([]byte, 1<<20+1),
	} {
		refused := check(value)
		require.Equal(t, 1, refused.code, code)
		require.Contains(t, refused.stderr, code)
	}
	require.Equal(t, before, ask[int](t, b, stored))
}
