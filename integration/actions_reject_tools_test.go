//go:build tools

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAClerkRejectsADelivery(t *testing.T) {
	t.Parallel()
	h, invoice := newRejectingHub(t), invoicePayableTo("DE89370400440532013000")
	order := documentIn(2, "ORDERS", "220+PO1+9", 1)
	h.send(order)
	browse(t, "reject.test.js", map[string]string{
		"server": h.f.url,
		"first":  h.send(invoice),
		"forged": h.send(invoicePayableTo(otherAccount)),
		"cutOff": h.send(message{Key: order.Key, Value: order.Value[:90]}),
		"order":  h.save("order.edi", order.Value),
	})
	h.feed(t, invoice, invoice)
	require.Equal(t, []int{0, 1, 1, 0, 1}, firstVersions(h.delivered()))
}

func TestTypeScriptRejects(t *testing.T) {
	t.Parallel()
	h := newRejectingHub(t)
	h.send(invoicePayableTo("1"))
	const script = `import { DedupClient } from "dedup-ledger-client";
		const [, url, scope, key, id] = process.argv;
		console.log((await new DedupClient({ url, token: "erp" }).reject({ scope, key, id, reason: "no order" })).state);`
	r := h.committed(t, h.clean[0])[0]
	require.Contains(t, runIn(t, installTypeScript(t), nil, "node", "--input-type=module", "-e", script,
		h.f.url, header(r, "dedup-scope"), header(r, "dedup-key"), header(r, "dedup-id")), "rejected")
	h.shows("then rejected: no order", "search", "INV-7")
}
