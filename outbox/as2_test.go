package outbox_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/outbox"
)

const (
	reportType = `multipart/report; report-type=disposition-notification; boundary="r"`
	signedType = `multipart/signed; protocol="application/pkcs7-signature"; micalg=sha-256; boundary="s"`
)

func mdn(id, disposition string) string {
	return "--r\r\nContent-Type: text/plain\r\n\r\nDisposition: a; processed\r\n--r\r\nContent-Type: message/disposition-notification\r\n\r\n" +
		"Final-Recipient: rfc822; B\r\nOriginal-Message-ID: " + id + "\r\nDisposition: automatic-action/MDN-sent-automatically;\r\n " + disposition + "\r\n\r\n--r--\r\n"
}

func signed(report string) string {
	return "--s\r\nContent-Type: " + reportType + "\r\n\r\n" + report + "\r\n--s\r\nContent-Type: application/pkcs7-signature\r\n\r\n\x30\x82\x00\r\n--s--\r\n"
}

func as2Agreement() outbox.Agreement {
	return outbox.Agreement{Partner: "a", Envelope: outbox.EDIFACT, AS2From: `Acme "A"`, AS2To: "B", ReceiptTimeout: time.Hour}
}

func TestSynchronousMDN(t *testing.T) {
	t.Parallel()
	f := setup(t, as2Agreement())
	for _, c := range []struct {
		kind, body string
		status     outbox.Status
		code       string
	}{
		{reportType, mdn("$ID", "processed"), outbox.Acked, ""},
		{"text/plain", mdn("$ID", "Processed (thanks)"), outbox.Acked, ""},
		{signedType, signed(mdn("$ID", "processed/warning: duplicate-document")), outbox.Acked, ""},
		{reportType, mdn("$ID", "processed/Error: decryption-failed"), outbox.Rejected, "mdn.decryption-failed"},
		{signedType, signed(mdn("$ID", "failed/Failure: unsupported format")), outbox.Rejected, "mdn.unsupported-format"},
		{reportType, mdn("$ID", "processed/error"), outbox.Rejected, "mdn.error"},
		{reportType, mdn("$ID", "processed/warning: sender-equals-receiver"), outbox.Acked, ""},
		{"text/plain", "queued by the gateway", outbox.Sent, ""},
		{reportType, mdn("<other@x>", "processed"), outbox.Pending, "mdn.foreign"},
		{reportType, mdn("$ID", "perhaps"), outbox.Pending, "mdn.malformed"},
		{reportType, strings.TrimSuffix(mdn("$ID", "processed"), "\r\n\r\n--r--\r\n"), outbox.Pending, "mdn.malformed"},
		{"application/pkcs7-mime", "\x30\x82", outbox.Pending, "mdn.malformed"},
		{reportType, mdn("$ID", "processed") + strings.Repeat(" ", 256<<10), outbox.Pending, "mdn.too_large"},
	} {
		url := serve(t, func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", c.kind)
			_, _ = w.Write([]byte(replace(c.body, "$ID", r.Header.Get("Message-ID")))) //nolint:gosec // not HTML
		})
		key := f.store("a", edifact)
		require.NoError(t, f.relayTo(outbox.RelayConfig{}, &outbox.HTTPSender{URL: url}).Drain(t.Context()))
		f.expect(key, c.status, c.code)
	}
	f.elapse(1)
	require.Len(t, f.drain(nil), 6, "only those without a verdict are resent")
}

func TestOneAgreementStampsUNBAndMessageID(t *testing.T) {
	t.Parallel()
	f := setup(t, as2Agreement())
	key := f.store("a", edifact)
	d := f.drain(nil)[0]
	id := d.Headers["Message-ID"]
	require.Regexp(t, `^<000000001\+[0-9a-f-]{36}@Acme--A->$`, id)
	require.Equal(t, "edifact:A/B/"+key, extract(t, msgkey.EDIFACT, d))
	require.Contains(t, extract(t, msgkey.AS2, d), "as2:Acme%20%22A%22/"+key)

	got := make(chan http.Header, 1)
	sender := outbox.HTTPSender{URL: serve(t, func(_ http.ResponseWriter, r *http.Request) { got <- r.Header })}
	require.NoError(t, sender.Send(t.Context(), d))
	header := <-got
	for name, want := range map[string]string{
		"AS2-Version": "1.0", "AS2-From": `"Acme \"A\""`, "AS2-To": "B", "Message-ID": id,
		"Content-Type": "application/EDIFACT", "Disposition-Notification-To": `"Acme \"A\""`,
	} {
		require.Equal(t, want, header.Get(name), name)
	}
	_, err := time.Parse(http.TimeFormat, header.Get("Date"))
	require.NoError(t, err)
	require.Equal(t, outbox.AckUnknown, f.ack("<"+key+"+other@Acme--A->", ""))
	require.Equal(t, outbox.AckApplied, f.ack(id, ""))
}
