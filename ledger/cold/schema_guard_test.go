package cold_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

func TestNoVerdictIsGivenOnAnotherSchema(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	require.Equal(t, []string{"NEW"}, s.run(rec{offset: 0, key: "first", payload: "a"}))
	b.exec("update dedup_meta set schema_version = schema_version + 1")

	_, err := b.l.Register(t.Context(), s.chunk(rec{offset: 1, key: "second", payload: "a"}))
	require.ErrorIs(t, err, ledger.ErrSchema)

	for _, named := range []bool{false, true} {
		request := ledger.Request{
			Named: named, AllowedIngress: "api",
			Origin:     ledger.Origin{Ingress: ledger.IngressAPI, Client: "gateway", Attempt: "1"},
			TenantFlow: "t1:api",
			Keys:       []ledger.Key{{Scope: "t1:api", Key: "third", Window: time.Hour}},
			HashMode:   ledger.HashRaw,
		}
		_, err = b.l.RegisterRequests(t.Context(), []ledger.Request{request})
		require.ErrorIs(t, err, ledger.ErrSchema)
	}
	require.Equal(t, "1", b.one("select count(*) from dedup_ledger"))
}
