package ledger_test

import (
	"testing"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// The id of an API registration is a contract for callers: UUIDv5 of (ledger id;
// client/attempt/ledger scope/key).
func TestEntryID(t *testing.T) {
	t.Parallel()
	ours := uuid.MustParse("0f5b0a3e-6c0e-4d0f-9b1a-2f6d7c8e9a10")
	e := ledger.Entry{Scope: "acme:b2b", Key: "hdr:1@x", Origin: ledger.Origin{Ingress: ledger.IngressAPI, Client: "gw", Attempt: "sqs:1"}}
	require.Equal(t, uuid.NewSHA1(ours, []byte("gw/sqs:1/acme:b2b/hdr:1@x")), e.ID(ours))
	require.NotEqual(t, e.ID(uuid.Nil), e.ID(ours), "of another ledger")

	imported := ledger.Entry{Scope: "acme:b2b", Key: "hdr:2", Origin: ledger.Origin{Ingress: ledger.IngressImport, Attempt: "f.csv"}}
	require.Equal(t, uuid.NewSHA1(ours, []byte("/f.csv/acme:b2b/hdr:2")), imported.ID(ours))

	e.Origin = ledger.Origin{Ingress: ledger.IngressKafka, Topic: ledger.TopicID{1}, Partition: 2, Epoch: 3, Offset: 4}
	require.Equal(t, e.Origin.ID(), e.ID(ours))
}
