//go:build tools

package integration

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/compat/released"
)

func TestNoRejectionWhileAnOlderFilterRuns(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true}), true)
	old := o.startReleased(t, released.V060, 0)
	place := o.feed(t, versions("acme:x", "k", "a")...)[0].String()
	o.f = o.start(t, 1)
	o.refused(t, "older release", "reject", place)
	old.term(t)
	until(t, "the rejection succeeds", func(context.Context) (bool, error) { return o.act(t, "reject", place).code == 0, nil })
	o.feed(t, versions("acme:x", "k", "a", "a")...)
	require.Equal(t, "a a", o.cleanValues(t))
}

func TestAClerkRejectsADelivery(t *testing.T) {
	t.Parallel()
	h, invoice := newRejectingHub(t), invoicePayableTo("DE89370400440532013000")
	h.send(invoice)
	browse(t, "reject.test.js", map[string]string{"server": h.f.url, "forged": h.send(invoicePayableTo("GB82WEST12345698765432"))})
	h.feed(t, invoice, invoice)
	require.Len(t, h.committed(t, h.clean[0]), 2)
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
