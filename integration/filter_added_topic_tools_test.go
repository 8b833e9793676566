//go:build tools

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/released"
)

func TestANewTopicWithoutACLsStopsNoFilter(t *testing.T) {
	t.Parallel()
	b := restrictedBundle(t, setup{Partitions: 1})
	b.allow(t, devservices.UserFilter, b.filterRights()...)
	b.start(t, 0).term(t)
	topic := b.plainTopic(t, "orders", nil)
	f := b.configWith(t, "orders.yaml", "  - {match: 'shop:orders', extractors: [content]}\n", topic+": 'shop:orders'").launch(t, 0)
	f.awaitReadyBeside(t, `"missingRights"`)
	f.term(t)
}

func TestATopicIsAddedBesideRelease030(t *testing.T) {
	t.Parallel()
	b := newOpenHub(t)
	old := b.startReleased(t, released.V030, 0, oneSession)
	b.produce(t, order("acme:edi", "1", 5))
	b.awaitOutputs(t)

	topic, with := b.addOrders(t)
	updated := with.start(t, 1, oneSession, "DEDUP_PROCESSOR_STATIC_MEMBERSHIP=false")
	old.awaitLog(t, "stopping the filter")
	b.produce(t, order("acme:edi", "1", 5))
	b.sendPlain(t, topic, orderWithID(1), orderWithID(1))
	b.requireFiltered(t, topic, 1, 1)
	b.awaitDuplicates(t, 2)
	updated.term(t)

	t.Log("the release takes over again once its configuration is activated")
	b.releasedCommand(t, released.V030, nil, "config", "activate")
	b.produce(t, order("acme:edi", "1", 5))
	b.awaitDuplicates(t, 3)
	require.Len(t, b.committedIn(t, b.clean[0]), 1)
	old.term(t)
}
