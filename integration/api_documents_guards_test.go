package integration

import (
	"bytes"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
)

func (c documentCaller) refused(code string, r *client.DocumentRequest) {
	c.t.Helper()
	r.Scope = "acme:rest"
	v, err := c.CheckDocument(c.t.Context(), r)
	var problem *client.Error
	require.ErrorAs(c.t, err, &problem, "%+v", v)
	require.Equal(c.t, code, problem.Code)
}

//suite:full
func TestAnAttemptAnswersOnlyForItsDocument(t *testing.T) {
	t.Parallel()
	for name, hub := range map[string]struct {
		flows string
		env   []string
	}{
		"preset": {env: []string{"DEDUP_PRESET=hub"}},
		"alias":  {flows: `- {match: "acme:*", aliases: [document]}`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBundle(t, setup{Partitions: 1, Flows: hub.flows})
			c := callWithDocuments(t, b.start(t, 0, hub.env...))
			reused := func(attempt string, m message) {
				c.refused("attempt.reused", &client.DocumentRequest{Attempt: attempt, Document: m.Value})
			}
			first := c.send("a", documentIn(1, "INVOIC", "380+I1+9", 50), true)
			reused("a", documentIn(1, "INVOIC", "380+I1+9", 900))
			reused("a", documentIn(2, "INVOIC", "380+I1+9", 900))
			c.send("a", documentIn(3, "ORDERS", "220+PO1+9", 1), true)
			c.send("b", documentIn(4, "ORDERS", "220+PO1+9", 1), false)
			cancellation := documentIn(5, "ORDERS", "220+PO1+1", 1)
			reused("b", cancellation)
			c.send("c", cancellation, true)
			reused("c", documentIn(6, "ORDERS", "220+PO1+5", 2))
			require.True(t, c.send("c", cancellation, true).SameAttempt)
			require.Equal(t, 4, ask[int](t, b, "select sum(count)::int from dedup_hour"))
			require.Equal(t, first.ID, c.send("a", documentIn(7, "INVOIC", "380+I1+9", 50), true).ID, "only the envelope differs")

			// Simultaneous requests share a statement. Each invoice comes with four amounts.
			var all sync.WaitGroup
			errs := make([]error, 32)
			for i := range errs {
				all.Go(func() {
					m := documentIn(100+i/2, "INVOIC", fmt.Sprintf("380+N%d+9", i/4), i)
					_, errs[i] = c.CheckDocument(t.Context(), &client.DocumentRequest{Scope: "acme:rest", Attempt: "d", Document: m.Value})
				})
			}
			all.Wait()
			require.Equal(t, 8, strings.Count(fmt.Sprint(errs), "<nil>"), errs)
			require.Equal(t, 24, strings.Count(fmt.Sprint(errs), "attempt.reused"), errs)
		})
	}
}

//suite:full
func TestNoBatchPassesAsADocument(t *testing.T) {
	t.Parallel()
	f := newBundle(t, setup{Partitions: 1}).start(t, 0, "DEDUP_PRESET=hub")
	batch := func(n int) []byte {
		return fmt.Appendf(nil, "UNB+UNOC:3+A+B+261201:0800+1'%sUNZ+%d+1'", bytes.Repeat([]byte("UNH+1+ORDERS:D:96A:UN'UNT+2+1'"), n), n)
	}
	mime := func(kind, second string) *client.DocumentRequest {
		return &client.DocumentRequest{
			Headers:  map[string]string{"Content-Type": "multipart/" + kind + "; boundary=b", "dedup-key": kind},
			Document: fmt.Appendf(nil, "This is a MIME message.\r\n\r\n--b\r\nContent-Type: application/edifact\r\n\r\n%s\r\n--b\r\nContent-Type: %s\r\n\r\nAAAA\r\n--b--\r\n", batch(2), second),
		}
	}
	for name, r := range map[string]*client.DocumentRequest{
		"signed": mime("signed", "application/pkcs7-signature"), "attachment": mime("mixed", "image/png"), "too many": {Document: batch(150_000)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			callWithDocuments(t, f).refused(client.CodeDocumentBatch, r)
		})
	}
}
