package integration

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
)

func (h rejectingHub) api() *client.Client {
	api, err := client.New(h.f.url, client.Options{Token: "maria", Tries: 10})
	require.NoError(h.t, err)
	return api
}

// reject gives back the deliveries at some addresses, or of some files.
func (h rejectingHub) reject(what ...string) {
	h.t.Helper()
	for _, one := range what {
		h.as("erp", 0, "reject", one, "--reason", "unknown supplier")
	}
}

// clerk runs an action, and requires its exit code.
func (h rejectingHub) clerk(code int, args ...string) string {
	h.t.Helper()
	return h.as("maria", code, append(args, "--reason", "checked")...)
}

// waiting requires the addresses of the open items.
func (h rejectingHub) waiting(want ...string) {
	h.t.Helper()
	page, err := h.api().Review(h.t.Context(), map[string][]string{"tenant": {"acme"}})
	require.NoError(h.t, err)
	var places []string
	for i := range page.Items {
		places = append(places, page.Items[i].Place)
	}
	require.ElementsMatch(h.t, want, places)
}

func (h rejectingHub) delivered() []*kgo.Record { return h.committed(h.t, h.clean[0]) }

func (h rejectingHub) save(name string, content []byte) string {
	path := filepath.Join(h.t.TempDir(), name)
	require.NoError(h.t, os.WriteFile(path, content, 0o600))
	return path
}

func replacing(m message, pairs ...string) message {
	m.Value = []byte(strings.NewReplacer(pairs...).Replace(string(m.Value)))
	return m
}

//suite:full
func TestARejectedDeliveryWaitsForAPerson(t *testing.T) {
	t.Parallel()
	h, invoice := newRejectingHub(t), invoicePayableTo(usualAccount)
	first := h.send(invoice)
	h.reject(first)
	h.waiting(first)
	h.shows("Rejected by erp: unknown supplier", "review")

	h.clerk(0, "release", first)
	require.Contains(t, h.clerk(0, "release", first), "already released")
	h.waiting()
	h.send(invoice)
	require.Equal(t, []int{0, 0}, firstVersions(h.delivered()), "the reminder is held")

	h.reject(first)
	require.NotContains(t, h.clerk(0, "release", first), "already")
	h.reject(first)
	h.clerk(0, "dismiss", first)
	h.waiting()
	resend := h.send(invoice)
	require.Equal(t, []int{0, 0, 0, 0}, firstVersions(h.delivered()), "the resend passes after a dismissal")
	require.Contains(t, h.clerk(1, "release", first), "--again")

	h.reject(resend)
	h.clerk(0, "reopen", "acme:edi", header(h.delivered()[0], "dedup-key"))
	require.Contains(t, h.clerk(1, "release", resend), "window ended")
	h.send(invoice)
	h.waiting()
}

//suite:full
func TestRejectedAccountsAndDismissedCorrections(t *testing.T) {
	t.Parallel()
	h := newRejectingHub(t)
	first, forged := h.send(invoicePayableTo(usualAccount)), h.send(invoicePayableTo(otherAccount))
	h.clerk(0, "release", forged)
	h.reject(forged)
	correction := replacing(invoicePayableTo(otherAccount), "86:50", "86:51")
	second := h.send(correction)
	require.Contains(t, h.clerk(1, "release", "--reason-code", "hash.body/4"), "bank account")
	require.Contains(t, h.clerk(1, "release", "--reason-code", "drift.rejected", "--account-confirmed"), "left open")
	h.waiting(forged, second)

	done, err := h.api().DismissMatching(t.Context(), &client.DismissMatchingRequest{Until: time.Now().Add(time.Hour).Format(time.RFC3339), Reason: "fraud"})
	require.NoError(t, err)
	require.EqualValues(t, 2, done.Dismissed)

	h.reject(first)
	again := h.send(correction)
	h.send(correction)
	h.waiting(first, again)
	h.clerk(0, "dismiss", again)
	h.send(correction)
	h.waiting(first)
	h.clerk(0, "release", again)
	h.waiting()
}

//suite:full
func TestTheRejectionsOfAnOutageAreSentAgainInOrder(t *testing.T) {
	t.Parallel()
	h := newRejectingHub(t)
	order, replacement := h.send(documentIn(1, "ORDERS", "220+PO1+9", 1)), h.send(documentIn(2, "ORDERS", "220+PO1+5", 2))
	changed, cancelled := h.send(documentIn(3, "ORDERS", "220+PO2+9", 1)), h.send(documentIn(4, "ORDERS", "220+PO3+9", 1))
	h.reject(cancelled, changed, replacement, order)
	h.send(replacing(documentIn(5, "ORDCHG", "230+C1+4", 3), "DTM+137:20261201:102", "RFF+ON:PO2"))
	h.send(documentIn(6, "ORDERS", "220+PO3+1", 0))
	h.waiting(order, replacement, changed)
	require.Contains(t, h.clerk(1, "release", cancelled), "--again")

	h.clerk(0, "release", "--reason-code", "drift.rejected")
	h.waiting()
	h.clerk(0, "release", cancelled, "--again")
	clean := h.delivered()
	require.Equal(t, []int{0, 0, 2, 3, 2, 3, 0, 0, 2, 3}, firstVersions(clean))
	for i, r := range clean[6:] {
		require.Equal(t, clean[i].Value, r.Value)
	}
}

// The ledger is asked about several rejections at once, so an answer could reach the wrong record.
//
//suite:full
func TestEachRecordOfALargeReleaseGetsItsOwnAnswer(t *testing.T) {
	t.Parallel()
	h := newRejectingHub(t)
	const orders, unrejected, cancelled = 24, 3, 22
	var sent []message
	for n := range orders {
		sent = append(sent, documentIn(n+1, "ORDERS", fmt.Sprintf("220+PO%d+9", n), 1))
	}
	var places []string
	for n, order := range sent {
		if places = append(places, h.send(order)); n != unrejected {
			h.reject(places[n])
		}
	}
	h.send(documentIn(orders+1, "ORDERS", fmt.Sprintf("220+PO%d+1", cancelled), 0))

	answer, err := h.api().Release(t.Context(), &client.ReleaseRequest{Places: append([]string{"nowhere"}, places...), Reason: "back"})
	require.NoError(t, err)
	require.Equal(t, client.CodeQueryMalformed, answer.Items[0].Problem.Code)

	again := h.delivered()[orders+1:]
	require.Len(t, again, orders-2)
	for n, result := range answer.Items[1:] {
		if n == unrejected || n == cancelled {
			require.Equal(t, client.CodeActionConflict, result.Problem.Code)
			continue
		}
		require.Equal(t, sent[n].Value, again[0].Value)
		require.Equal(t, header(again[0], "dedup-id"), result.DedupID)
		again = again[1:]
	}
	h.waiting()
}

//suite:full
func TestReplaysKnowRejections(t *testing.T) {
	t.Parallel()
	h, invoice := newRejectingHub(t), invoicePayableTo(usualAccount)
	first := h.send(invoice)
	h.reject(first)
	replay := func(code int, args ...string) string {
		r := h.try(t, []string{"DEDUP_PRESET=hub", "DEDUP_CHANNELS=edi,rest"},
			append([]string{"replay", "--topic", h.raw[0], "--offsets", "0:0-0", "--reason", "outage"}, args...)...)
		require.Equal(t, code, r.code, r.stdout+r.stderr)
		return r.stdout + r.stderr
	}

	require.Contains(t, replay(1), first+" was rejected")
	h.waiting(first)
	replay(0, "--new-id")
	h.waiting()
	h.send(invoice)
	replay(0, "--id", "clean-was-deleted")
	clean := h.delivered()
	require.Equal(t, []int{0, 0, 0}, firstVersions(clean), "the reminder is held")
	require.Equal(t, header(clean[1], "dedup-id"), header(clean[2], "dedup-id"))
	h.shows("in clean 3:", "report", "--tenant=acme", "--by=month")

	h.reject(fmt.Sprint(h.clean[0], "/0/", clean[1].Offset))
	h.waiting(first)
}

//suite:full
func TestRejectedMessagesWithoutANumber(t *testing.T) {
	t.Parallel()
	h, file := newRejectingHub(t), message{Key: "acme:edi", Value: []byte("article;quantity\nbread;20\n")}
	monday, tuesday := h.send(file), h.send(file)
	h.clerk(0, "release", tuesday)

	unnamed := h.save("order.csv", file.Value)
	require.Contains(t, h.as("erp", 1, "reject", unnamed, "--reason", "x"), "Several deliveries")
	require.Contains(t, h.as("beta", 1, "reject", unnamed, "--reason", "x"), "No delivery")
	require.Contains(t, h.as("erp", 1, "reject", h.save("other", nil), "--reason", "x"), "No delivery")
	for _, r := range h.delivered() {
		h.reject(h.save(header(r, "dedup-id"), r.Value))
	}
	h.waiting(monday, tuesday)
	h.clerk(0, "release", tuesday)
	h.waiting(monday)
	h.clerk(0, "release", monday)

	payment := documentIn(1, "PAYMUL", "452", 1)
	h.reject(h.send(payment))
	h.reject(h.send(payment))
	h.clerk(0, "release", h.send(documentIn(2, "PAYMUL", "452", 1)))
	h.waiting()
	require.Equal(t, []int{0, 1, 1, 0, 4, 4, 4}, firstVersions(h.delivered()))

	second := documentIn(3, "PAYMUL", "452", 2)
	h.reject(h.send(second))
	answer := documentCaller{h.api(), t}.send("a", second, true)
	require.Equal(t, header(h.delivered()[7], "dedup-id"), answer.VersionOf.String())
	h.waiting()
}

//suite:full
func TestARejectedImportWaitsForItsResend(t *testing.T) {
	t.Parallel()
	h, invoice := newRejectingHub(t), invoicePayableTo(usualAccount)
	file := h.save("invoice.edi", invoice.Value)
	r := h.try(t, []string{"DEDUP_PRESET=hub", "DEDUP_CHANNELS=edi,rest"}, "import", "--documents", filepath.Dir(file), "--scope", "acme:edi", "--reason", "history")
	require.Zero(t, r.code, r.stderr)

	var done client.RejectResponse
	require.NoError(t, json.NewDecoder(strings.NewReader(h.clerk(0, "reject", file, "-o", "json"))).Decode(&done))
	h.waiting(done.Place)
	h.shows("Ask the partner", "explain", done.Place)
	require.Contains(t, h.clerk(1, "release", done.Place), "resend")
	h.clerk(0, "dismiss", done.Place, "--dry-run")

	h.feed(t, invoice, invoice)
	h.waiting()
	require.Len(t, h.delivered(), 1)
}

//suite:full
func TestABacklogDoesNotUndoACancellationThroughTheAPI(t *testing.T) {
	t.Parallel()
	h := newRejectingHub(t)
	h.send(documentIn(1, "ORDERS", "220+PO1+9", 1))
	documentCaller{h.api(), t}.send("a", documentIn(3, "ORDERS", "220+PO1+1", 0), true)

	replacement := documentIn(2, "ORDERS", "220+PO1+5", 2)
	replacement.Time = time.Now().Add(-time.Hour)
	h.waiting(h.send(replacement))
	require.Contains(t, h.clerk(1, "release", "--reason-code", "drift.late"), "--again")
	require.Len(t, h.delivered(), 1)
}

//suite:full
func TestAChangeIsNotSentAgainOutOfSequence(t *testing.T) {
	t.Parallel()
	h := newRejectingHub(t)
	change := func(control int, order string) string {
		return h.send(replacing(documentIn(control, "ORDCHG", "230+C1+4", control), "DTM+137:20261201:102", "RFF+ON:"+order))
	}

	h.send(documentIn(1, "ORDERS", "220+PO1+9", 1))
	overtaken := change(2, "PO1")
	change(3, "PO1")

	order := h.send(documentIn(4, "ORDERS", "220+PO2+9", 1))
	alone := change(5, "PO2")
	heldOrder := h.send(documentIn(6, "ORDERS", "220+PO2+9", 1))

	h.reject(overtaken, order, alone)
	require.Contains(t, h.clerk(1, "release", "--reason-code", "drift.rejected"), "left open")
	h.waiting(overtaken, heldOrder, alone)
}

//suite:full
func TestAReplayedRecordIsRejectedByItsNewID(t *testing.T) {
	t.Parallel()
	h := newRejectingHub(t)
	first := h.send(invoicePayableTo(usualAccount))
	h.command(t, []string{"DEDUP_PRESET=hub", "DEDUP_CHANNELS=edi,rest"},
		"replay", "--topic", h.raw[0], "--offsets", "0:0-0", "--reason", "lost", "--new-id")

	replayed := h.delivered()[1]
	_, err := h.api().Reject(t.Context(), &client.RejectRequest{
		Scope: "acme:edi", Key: header(replayed, "dedup-key"), ID: header(replayed, "dedup-id"), Reason: "unknown supplier",
	})
	require.NoError(t, err)
	h.waiting(first)
}
