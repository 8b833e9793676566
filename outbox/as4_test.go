package outbox_test

import (
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/testbed"
	"dedupledger/outbox"
)

func TestAS4AgreementThatPostsNeedsAReceiptTimeout(t *testing.T) {
	t.Parallel()
	f := setup(t)
	a := outbox.Agreement{Partner: "a", Envelope: outbox.AS4, KeyFormat: "{uuid}@a", Destination: outbox.Destination{URL: "http://127.0.0.1/"}}
	err := outbox.SetAgreement(t.Context(), f.pool, a)
	require.ErrorIs(t, err, outbox.ErrInvalid)
	require.ErrorContains(t, err, "receipt timeout")
	a.ReceiptTimeout = time.Hour
	require.NoError(t, outbox.SetAgreement(t.Context(), f.pool, a))
	_, err = f.pool.Exec(t.Context(), "update dedup_outbox_agreement set receipt_timeout = '0'")
	require.ErrorContains(t, err, "receipt timeout")
	testbed.Exec(t, f.pool, "update dedup_outbox_agreement set receipt_timeout = '0', url = '', dir = '/gateway'")
}

// The agreement has no URL to refuse here, because the relay brings its own.
func TestAS4ErrorInA200IsARejection(t *testing.T) {
	t.Parallel()
	f := setup(t, outbox.Agreement{Partner: "a", Envelope: outbox.AS4, KeyFormat: "{uuid}@a"})
	for signal, want := range map[string]string{
		`<eb:Error category="Content" errorCode="EBMS:0003" severity="failure"/>`:                                   "rejected ebms.0003",
		`<Error severity='warning' errorCode='EBMS:0002'/><Error` + "\n" + `severity='failure' errorCode='OWN:1'/>`: "rejected own.1",
		`<eb:Receipt/><eb:Error errorCode="EBMS:0002" severity="warning"/>`:                                         "sent",
		`<eb:Receipt/>`: "sent",
	} {
		url := serve(t, func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, "<S:Envelope><S:Header><eb:Messaging><eb:SignalMessage>"+signal+"</eb:SignalMessage></eb:Messaging></S:Header></S:Envelope>")
		})
		key := f.store("a", as4)
		require.NoError(t, f.relayTo(outbox.RelayConfig{}, &outbox.HTTPSender{URL: url}).Drain(t.Context()))
		require.Equal(t, want, f.verdict(key), signal)
	}
}
