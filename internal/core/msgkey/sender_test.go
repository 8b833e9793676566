package msgkey_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
)

// TestSender: who sent it, and nothing that tells which message it was.
func TestSender(t *testing.T) {
	t.Parallel()
	for key, want := range map[string]string{
		"edifact:4098765000014:14/4012345000023:14/77001":                "edifact:4098765000014:14",
		"x12:ZZ:ACMEBUYER/01:009876543/000004711/T":                      "x12:ZZ:ACMEBUYER",
		"ubl:inv/vat:DE811569869/RE-2026-0042/2026-11-02":                "ubl:inv/vat:DE811569869",
		"inv:cn/vat:DE811569869/RE-2026-0042/2026-11-02":                 "inv:cn/vat:DE811569869",
		"sbdh:0088%3A4098765000014/7d0c3a5e-2f5b-4c55-9a3a-1f0f6f7b9c11": "sbdh:0088%3A4098765000014",
		"as4:POP000123/5f6b1c1e@c2.example":                              "as4:POP000123",
		"as2:ACME/20261102.0930.1@acme.example":                          "as2:ACME",
		"oftp2:O0013SUPPLIER/O0013HUB/ORDERS.4711/20261102/0930150001":   "oftp2:O0013SUPPLIER",
		"sftp:acme/ORDERS_4711.edi/e89419ab652ed9fdeb0a8a0338d61afe":     "sftp:acme",
		"rest:acme/8e03978e-40d5-43e8-bc93-6894a57f9324":                 "rest:acme",
		"ce:%2Forders/PO-7731-1":                                         "ce:%2Forders",
		"cxml:1793612345.512.83749@acme.example":                         "cxml",
		"cxml:1793612345.512.83749@acme.example/T":                       "cxml",
		"cxml:2026-11-02T09%3A30%3A00/NetworkId:AN01000000001/PO-7731":   "cxml:NetworkId:AN01000000001",
		"json:4098765000014/PO-7731":                                     "json",
		"hdr:partner-4711":                                               "hdr",
		"hdr:a/b":                                                        "hdr",
		"op:release/0f5b0a3e/3/7741":                                     "op",
		"opaque":                                                         "",
		"edifact:nothing-else":                                           "edifact",
	} {
		require.Equal(t, want, msgkey.Sender(key), key)
	}
}
