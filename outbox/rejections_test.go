package outbox_test

import (
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"dedupledger/integration/testbed"
	"dedupledger/outbox"
)

const processingError = "processed/error: unexpected-processing-error"

func (f fixture) rejectedGauge() int {
	registry := prometheus.NewPedanticRegistry()
	f.relay(outbox.RelayConfig{Registerer: registry}, accept)
	metrics := testbed.Metrics(f.t, registry)
	require.Contains(f.t, metrics, "dedup_outbox_messages rejected")
	return metrics["dedup_outbox_messages rejected"]
}

func (f fixture) purge() int {
	deleted, err := outbox.Purge(f.t.Context(), f.pool, 0, nil)
	require.NoError(f.t, err)
	return int(deleted)
}

func TestRejectionsStayUntilSomeoneDealsWithThem(t *testing.T) {
	t.Parallel()
	f := setup(t, outbox.Agreement{Partner: "a"}, outbox.Agreement{Partner: "b"})
	f.putMany("a", 3)
	f.put("b", "1")
	f.drain(&outbox.SendError{Code: "mdn.unknown-trading-partner", Rejected: true})
	replaced, other, abandoned := f.put("a", "replaced"), f.put("a", "other"), f.put("a", "abandoned")
	f.drain(nil)
	for key, code := range map[string]string{replaced: "mdn.unknown-trading-partner", other: "997.r", abandoned: "abandoned"} {
		f.ack(key, code)
	}
	require.Equal(t, 6, f.rejectedGauge())
	count := func(n int64, err error) int {
		require.NoError(t, err)
		return int(n)
	}
	require.Equal(t, 1, count(outbox.Dismiss(t.Context(), f.pool, outbox.Rejections{Partner: "a", Key: replaced})))
	require.Zero(t, count(outbox.Retry(t.Context(), f.pool, "a", "")))
	require.Equal(t, 3, count(outbox.RetryRejected(t.Context(), f.pool, outbox.Rejections{Partner: "a", Code: "mdn.unknown-trading-partner"})))
	require.Len(t, f.drain(nil), 3)
	require.Equal(t, 2, f.rejectedGauge())

	f.retry(replaced)
	f.drain(&outbox.SendError{Code: "again", Rejected: true})
	require.Equal(t, 3, f.rejectedGauge(), "a dismissal does not cover a later rejection")

	f.elapse(100)
	require.Equal(t, 4, f.purge())
	require.Equal(t, map[string]int{"rejected": 3}, f.statuses())
	require.Equal(t, 2, count(outbox.Dismiss(t.Context(), f.pool, outbox.Rejections{Partner: "a"})))
	require.Equal(t, 2, f.purge())
	require.Equal(t, 1, f.rejectedGauge())
}

func TestBulkRetryLeavesWhatWasPartlyAccepted(t *testing.T) {
	t.Parallel()
	f := setupReceipts(t, outbox.X12)
	twoGroups := f.store("a", x12Order("", ""))
	codes := map[string]string{twoGroups: "997.r"}
	for _, code := range []string{"997.r", "997.p", "999.p.5", "997.partial", "contrl.partial"} {
		codes[f.store("a", x12Order(""))] = code
	}
	f.drain(nil)
	for key, code := range codes {
		f.ack(key, code)
	}
	retried := func(r outbox.Rejections) int64 {
		r.Partner = "a"
		n, err := outbox.RetryRejected(t.Context(), f.pool, r)
		require.NoError(t, err)
		return n
	}
	require.EqualValues(t, 1, retried(outbox.Rejections{}))
	require.Equal(t, "rejected 997.r", f.verdict(twoGroups))
	require.EqualValues(t, 1, retried(outbox.Rejections{Code: "997.PARTIAL"}))
	require.EqualValues(t, 1, retried(outbox.Rejections{Key: twoGroups}))
}

func TestProcessingErrorIsRetried(t *testing.T) {
	t.Parallel()
	a := as2Agreement()
	a.ReceiptTimeout = 0
	f := setup(t, a)
	const code = "mdn.unexpected-processing-error"
	key := f.store("a", edifact)
	f.answerWith(processingError, processingError, "processed")
	f.expect(key, outbox.Acked, code, code, "")

	// The MDN comes later, for a message that is finished as sent.
	key = f.store("a", edifact)
	file := mdn(f.drain(nil)[0].Headers["Message-ID"], processingError)
	f.ackFile(file, outbox.AckRetrying)
	f.ackFile(file, outbox.AckRetrying)
	require.Empty(t, f.drain(nil), "backing off")
	f.resend()
	f.ack(key, "")
	f.ackFile(file, outbox.AckSuperseded)
	f.expect(key, outbox.Acked, "", code, "")

	// It comes during the send, and the fault never passes.
	key = f.store("a", edifact)
	require.Equal(t, outbox.AckUnsent, f.ack(key, code))
	require.Equal(t, outbox.AckUnknown, f.ack("other", code))
	resume, stop := f.stall(nil)
	require.Equal(t, outbox.AckRetrying, f.ack(key, code))
	resume()
	stop()
	for range 2 {
		f.resend()
		require.Equal(t, outbox.AckRetrying, f.ack(key, code))
	}
	f.elapse(1)
	require.Empty(t, f.drain(nil))
	require.Equal(t, "dead "+code, f.verdict(key))
}

func TestMissingFunctionalAcknowledgmentIsListed(t *testing.T) {
	t.Parallel()
	f := setup(t, outbox.Agreement{Partner: "a", Envelope: outbox.X12, AS2From: "A", AS2To: "B", ReceiptTimeout: time.Hour})
	unconfirmed := func() (keys []string) {
		rows, err := outbox.List(t.Context(), f.pool, outbox.Filter{Unconfirmed: time.Hour})
		require.NoError(t, err)
		for _, r := range rows {
			keys = append(keys, r.Key)
		}
		return keys
	}
	first := f.store("a", x12Order(""))
	f.answerWith("processed")
	second := f.store("a", x12Order("", ""))
	f.drain(nil)
	f.ackFile(ta1(second, "A"), outbox.AckApplied)
	require.Equal(t, []string{first}, unconfirmed())
	f.ackFile(functionalAck("997", "1", "A")+functionalAck("997", "2", "A"), outbox.AckApplied, outbox.AckPartial)
	f.elapse(1)
	require.Equal(t, []string{second}, unconfirmed())
	f.ackFile(functionalAck("997", "3", "A"), outbox.AckApplied)
	f.elapse(1)
	require.Empty(t, unconfirmed())
}
