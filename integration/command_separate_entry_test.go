package integration

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/acl"
	"dedupledger/internal/dev/devservices"
)

//suite:full
func TestSeparateFollowsAnEntrysTenantAndFlow(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, listedSetup("")), true)
	shop := o.raw[onShop]
	o.allow(t, devservices.UserMaker, acl.Entry{Resource: acl.Topic, Name: acl.Named(shop), Operation: acl.Write})
	for _, topic := range []string{shop, o.clean[onShop], o.duplicates} {
		o.allow(t, devservices.UserMaker, acl.Entry{Resource: acl.Topic, Name: acl.Named(topic), Operation: acl.Read})
	}
	paid := func(tenant string) *kgo.Record { return event("row", `{"id":"p-1"}`, "tenant-id="+tenant) }
	separate := func(from, to string) {
		o.f.term(t)
		o.edit(t, from, to)
		o.command(t, nil, "config", "activate", "--accept", shop)
		o.command(t, nil, "topics", "separate", shop, "--reason", "test")
		o.f = o.start(t, 0, oneSession)
	}

	o.edit(t, "topics:\n", fmt.Sprintf("topics:\n  ids:\n    %s: {id: /id, tenant: none, flow: pay}\n", shop))
	o.f = o.start(t, 0, oneSession)
	require.Equal(t, "NEW SEEN", o.verdictsOn(t, onShop, paid("acme"), paid("beta")))

	separate("tenant: none", "tenant: header:tenant-id")
	require.Equal(t, "SEEN SEEN NEW", o.verdictsOn(t, onShop, paid("acme"), paid("beta"), paid("gama")))

	separate("flow: pay", "flow: payments")
	require.Equal(t, "SEEN SEEN SEEN", o.verdictsOn(t, onShop, paid("acme"), paid("beta"), paid("gama")))

	var delivered []string
	for _, out := range o.committedIn(t, o.clean[onShop]) {
		delivered = append(delivered, header(out, "dedup-scope"))
	}
	require.Equal(t, []string{"default:pay", "beta:pay", "gama:pay"}, delivered)
	o.f.term(t)
}
