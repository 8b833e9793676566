package integration

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
)

// rejectingHub runs the preset, and has a token for each kind of user.
type rejectingHub struct {
	*operated
	t *testing.T
}

func newRejectingHub(t *testing.T) rejectingHub {
	t.Helper()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true, Flows: `- {match: "acme:brief", window: 1s}`}), true)
	tokens := writeTokens(t, "", tokenEntry("maria", "maria", `["*"]`, allRoles), tokenEntry("erp", "erp", "[acme]", "[reject]"), tokenEntry("beta", "beta", "[beta]", "[reject]"))
	o.f = o.start(t, 0, "DEDUP_PRESET=hub", "DEDUP_CHANNELS=edi,rest", "DEDUP_HTTP_TOKENS_FILE="+tokens, patientRedis,
		"DEDUP_POSTGRES_SEARCH_URL="+o.db.ReadURL)
	return rejectingHub{o, t}
}

// as runs a command with a token, and requires its exit code.
func (h rejectingHub) as(token string, code int, args ...string) string {
	h.t.Helper()
	file := filepath.Join(h.t.TempDir(), "token")
	require.NoError(h.t, os.WriteFile(file, []byte(token), 0o600))
	r := h.try(h.t, []string{"DEDUP_SERVER=" + h.f.url, "DEDUP_TOKEN_FILE=" + file}, args...)
	require.Equal(h.t, code, r.code, "%v\n%s%s", args, r.stdout, r.stderr)
	return r.stdout + r.stderr
}

func (h rejectingHub) send(m message) string { return h.feed(h.t, m)[0].String() }

func (h rejectingHub) shows(text string, args ...string) {
	h.t.Helper()
	require.Contains(h.t, h.as("maria", 0, args...), text)
}

func invoicePayableTo(account string) message {
	return message{Key: "acme:edi", Value: []byte(strings.Replace(string(invoiceIn(1, "08", "INV-7", "50").Value), "MOA+86:50'UNT+5", "FII+RB+"+account+"'MOA+86:50'UNT+6", 1))}
}

//suite:full
func TestAConsumerRejectsADelivery(t *testing.T) {
	t.Parallel()
	const why = "=unknown <b>supplier</b>"
	h, invoice := newRejectingHub(t), invoicePayableTo("DE89370400440532013000")
	first, held, inClean := h.send(invoice), h.send(invoice), h.clean[0]+"/0/0"
	expired := h.send(keyed("acme:brief", "k", []byte("a")))
	h.awaitSQL(t, "select bool_and(expires_at < now()) from dedup_ledger where flow = 'brief'")
	for _, c := range [][3]string{
		{"erp", h.raw[0] + "/0/99", client.CodeNotFound},
		{"erp", held, "not delivered"},
		{"erp", expired, "window has ended"},
		{"beta", first, client.CodeNotFound},
		{"beta", inClean, client.CodeNotFound},
	} {
		require.Contains(t, h.as(c[0], 1, "reject", c[1], "--reason", why), c[2])
	}
	require.Contains(t, h.as("erp", 0, "reject", first, "--dry-run"), "dry run")
	require.Zero(t, ask[int](t, h.bundle, "select count(*) from dedup_action where kind = 'reject'"))

	require.Contains(t, h.as("erp", 0, "reject", inClean, "--reason", why), first)
	redis := redisClient(t, shared.services.RedisAddr)
	until(t, "a tombstone in Redis", func(ctx context.Context) (found bool, err error) {
		keys, err := h.facts(ctx, redis)
		for key := range keys {
			found = found || redis.GetBit(ctx, key, 15).Val() == 1
		}
		return found, err
	})
	h.shows("delivered, then rejected: "+why, "search", "INV-7")
	h.shows("'"+why, "search", "INV-7", "-o", "csv")
	h.shows("delivered, then rejected: "+why, "explain", first)
	h.shows("then rejected: =unknown &lt;b&gt;", "explain", first, "-o", "html")

	forged := h.send(invoicePayableTo("GB82WEST12345698765432"))
	h.shows("Rejected before: "+why, "review")
	require.Regexp(t, "bank account or payee differs.*"+why, h.as("maria", 0, "explain", forged))
	require.Contains(t, h.as("erp", 1, "release", forged, "--reason", why), client.CodeAuthRole)

	again := h.send(invoice)
	require.Contains(t, h.as("erp", 0, "reject", first, "--reason", why), "already rejected")
	h.send(invoice)
	h.shows("delivered again after a rejection", "search", "INV-7")
	require.NotRegexp(t, "(?i)(new|later) version|rules or extractors have changed", h.as("maria", 0, "explain", again))
	h.as("erp", 0, "reject", again, "--reason", "closed period")
	h.shows("then rejected: closed period", "search", "INV-7")
	require.Len(t, h.committed(t, h.clean[0]), 3)
	require.Regexp(t, `(?s)Received 6: 3 delivered.*2 resent, 1 sent to review.*in clean 3:.*or withdrawn: 2`, h.as("maria", 0, "report", "--tenant=acme", "--by=month"))
}

//suite:full
func TestHeldCopiesOfRejectedVersionsGoToReview(t *testing.T) {
	t.Parallel()
	h := newRejectingHub(t)
	rest, err := client.New(h.f.url, client.Options{Token: "maria", Tries: 10})
	require.NoError(t, err)
	c, invoice := documentCaller{rest, t}, documentIn(1, "INVOIC", "380+INV1+9", 1)
	c.send("a", invoice, true)
	waiting := h.send(invoice)
	c.giveBack("a", invoice)
	h.shows("delivered, then rejected: withdrawn", "search", "INV1")

	order := h.send(documentIn(2, "ORDERS", "220+PO1+9", 1))
	repaired := h.send(documentIn(3, "ORDERS", "220+PO1+9", 1))
	h.shows(repaired, "reject", order, "--reason", "bad envelope")
	for _, item := range []string{waiting, repaired} {
		advice := h.as("maria", 0, "explain", item)
		require.Regexp(t, "rejected an earlier delivery: (withdrawn|bad envelope).*Release this one", advice)
		require.NotRegexp(t, "(?i)dismiss", advice)
		h.shows("released", "release", item, "--reason", "fixed")
	}

	order = h.send(documentIn(4, "ORDERS", "220+PO2+9", 1))
	h.as("erp", 0, "reject", order, "--reason", "no stock")
	h.send(documentIn(5, "ORDERS", "220+PO2+5", 2))
	h.shows("a release would replace it", "explain", h.send(documentIn(6, "ORDERS", "220+PO2+9", 1)))
	c.giveBack("b", documentIn(7, "ORDERS", "220+PO2+5", 3))
	h.shows("delivered, then rejected: withdrawn", "search", "PO2")
	want := fmt.Sprintf(`(?s)Received 8: 5 delivered.*Reviews 3: 1 open, 2 released.*in clean %d:.*or withdrawn: 4`, len(h.committed(t, h.clean[0])))
	require.Regexp(t, want, h.as("maria", 0, "report", "--tenant=acme", "--by=month"))
}
