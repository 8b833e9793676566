package api

import (
	"context"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/ledger"
	"dedupledger/topics"
)

func TestParsingIsNotTimedAsALedgerCall(t *testing.T) {
	t.Parallel()
	b := setup(t, func(c *Config) {
		c.CallTimeout = time.Nanosecond
		c.Decode = func(ctx context.Context, _ topics.Scope, _ *kgo.Record, _ ledger.Origin) (ledger.Registration, error) {
			return ledger.Registration{Reason: "key.not_found"}, ctx.Err()
		}
	})
	a := b.check(t, "all", `{"scope":"acme:as4","document":"AAAA"}`)
	require.Equal(t, http.StatusUnprocessableEntity, a.status, a.raw)
}

func TestADocumentThatItsHeaderMakesMIMEWaitsForUnpacking(t *testing.T) {
	t.Parallel()
	var request context.Context
	b := setup(t, func(c *Config) {
		c.Decode = func(ctx context.Context, _ topics.Scope, _ *kgo.Record, _ ledger.Origin) (ledger.Registration, error) {
			request = ctx //nolint:fatcontext // it has the client
			return ledger.Registration{Reason: "key.not_found"}, nil
		}
	})
	b.check(t, "all", `{"scope":"acme:as4","document":"AAAA"}`)
	s := newServer(b.cfg)
	release, err := s.work.unpacking.Acquire(t.Context(), "other", "")
	require.NoError(t, err)
	defer release()
	ended, cancel := context.WithCancel(request)
	cancel()
	for contentType, code := range map[string]string{"Multipart/signed; boundary=b": client.CodeBusy, "text/plain": "key.not_found"} {
		rec := &kgo.Record{Value: []byte("preamble"), Headers: []kgo.RecordHeader{{Key: "content-type", Value: []byte(contentType)}}}
		_, problem := s.decode(ended, topics.Scope{}, rec, ledger.Origin{})
		require.Equal(t, code, problem.Code)
	}
}
