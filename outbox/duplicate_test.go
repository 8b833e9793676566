package outbox_test

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/outbox"
)

// resend lets the wait for all receipts run out.
func (f fixture) resend() {
	f.t.Helper()
	f.elapse(1)
	require.NotEmpty(f.t, f.drain(nil))
}

func (f fixture) retry(key string) {
	f.t.Helper()
	n, err := outbox.Retry(f.t.Context(), f.pool, "a", key)
	require.NoError(f.t, err)
	require.EqualValues(f.t, 1, n)
}

func TestDuplicateAfterAResendIsNoRejection(t *testing.T) {
	t.Parallel()
	x, e := setupReceipts(t, outbox.X12), setupReceipts(t, outbox.EDIFACT)
	duplicate, control := ta1("$KEY", "R*025"), contrl("UCI+$KEY+A+B+4+26'")
	for _, c := range []struct {
		f     fixture
		files []string
		want  string
	}{
		{x, []string{duplicate}, "acked"},
		{x, []string{duplicate, duplicate, ta1("$KEY", "A")}, "acked"},
		{x, []string{duplicate, ta1("$KEY", "R*022")}, "rejected ta1.022"},
		{x, []string{ta1("$KEY", "R*022"), duplicate}, "rejected ta1.022"},
		{e, []string{control}, "acked"},
		{e, []string{contrl("UCI+$KEY+A+B+8'"), control}, "acked"},
		{e, []string{control, contrl("UCI+$KEY+A+B+4+29'")}, "rejected contrl.4.29"},
	} {
		key := c.f.store("a", map[fixture]string{x: x12Order(""), e: edifact}[c.f])
		c.f.drain(nil)
		c.f.resend()
		for _, file := range c.files {
			receipts, err := outbox.AckFile(t.Context(), c.f.pool, "", strings.NewReader(replace(file, "$KEY", key)))
			require.NoError(t, err)
			require.NotEqual(t, outbox.AckConflict, receipts[0].Result)
			if c.want == "acked" {
				require.Empty(t, receipts[0].RejectCode)
			}
		}
		require.Equal(t, c.want, c.f.verdict(key), c.files)
	}

	key := x.store("a", x12Order(""))
	x.drain(&outbox.SendError{Code: "http.no_response"})
	x.resend()
	require.Equal(t, outbox.AckResent, x.ack(key, "TA1.025"))
	require.Equal(t, "acked", x.verdict(key))
}

func TestDuplicateOfAnotherMessageIsARejection(t *testing.T) {
	t.Parallel()
	f := setupReceipts(t, outbox.X12)
	for name, send := range map[string]func(key string){
		"one attempt": func(string) { f.drain(nil) },
		"the first attempt did not arrive": func(string) {
			f.drain(&outbox.SendError{Code: "http.401"})
			f.resend()
		},
		"the partner rejected the first copy": func(key string) {
			f.drain(nil)
			f.ack(key, "ta1.025")
			f.retry(key)
			f.drain(nil)
			f.resend()
		},
	} {
		key := f.store("a", x12Order(""))
		send(key)
		f.ackFile(ta1(key, "R*025"), outbox.AckApplied)
		require.Equal(t, "rejected ta1.025", f.verdict(key), name)
	}
}

// answerWith relays until no message is pending. The partner answers with these dispositions
// in turn, and drops the connection for an empty one.
func (f fixture) answerWith(dispositions ...string) {
	f.t.Helper()
	var posts atomic.Int32
	relay := f.relayTo(outbox.RelayConfig{Workers: 1}, &outbox.HTTPSender{URL: serve(f.t, func(w http.ResponseWriter, r *http.Request) {
		disposition := dispositions[min(int(posts.Add(1)), len(dispositions))-1]
		if disposition == "" {
			conn, _, _ := http.NewResponseController(w).Hijack()
			_ = conn.Close()
			return
		}
		w.Header().Set("Content-Type", reportType)
		_, _ = w.Write([]byte(mdn(r.Header.Get("Message-ID"), disposition))) //nolint:gosec // not HTML
	})})
	for range dispositions {
		require.NoError(f.t, relay.Drain(f.t.Context()))
		f.elapse(1)
	}
	require.EqualValues(f.t, len(dispositions), posts.Load())
}

func TestDuplicateInAnMDN(t *testing.T) {
	t.Parallel()
	const warning, fault, rejected = "processed/warning: duplicate-document", processingError, "rejected mdn.duplicate-document"
	unique := setup(t, as2Agreement())
	counted := setup(t, outbox.Agreement{Partner: "a", Envelope: outbox.AS2, KeyFormat: "{counter}@a", AS2From: "A", AS2To: "B", ReceiptTimeout: time.Hour})
	for _, c := range []struct {
		f       fixture
		answers []string
		want    string
	}{
		{unique, []string{warning}, "acked"},
		{unique, []string{fault, warning}, rejected},
		{counted, []string{warning}, rejected},
		{counted, []string{"", warning}, "acked"},
		{counted, []string{"", "processed/error: duplicate-document"}, "acked"},
		{counted, []string{fault, "", warning}, "acked"}, // net/http would repeat the second post by itself
	} {
		key := c.f.store("a", edifact)
		c.f.answerWith(c.answers...)
		require.Equal(t, c.want, c.f.verdict(key), c.answers)
	}
	for f, want := range map[fixture]string{unique: "acked", counted: rejected} {
		key := f.store("a", edifact)
		f.ackFile(mdn(f.drain(nil)[0].Headers["Message-ID"], warning), outbox.AckApplied)
		require.Equal(t, want, f.verdict(key))
	}
}
