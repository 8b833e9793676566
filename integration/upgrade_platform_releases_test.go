//go:build tools && releases

package integration

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/released"
)

// Release 0.11.0 filters two of the topics. Their settings stay as it wrote them, and the others are added.
func TestAPlatformFromAFileOfTheLastRelease(t *testing.T) {
	t.Parallel()
	s := platformSetup()
	s.Flows = "- {match: 'default:logins', extractors: [json], json_pointers: [/id]}"
	b, pg := bundleOnOwnPostgres(t, s)
	o := withOperatorTopic(t, b)
	o.grant(t)
	o.installRelease(t, released.V0110)

	p := newPlatform(t, o)
	p.keyHasFlow = true
	p.edit(t, "topics:\n", fmt.Sprintf("topics:\n  scopes: {%s: 'default:logins'}\n  ids:\n    %s: /id\n", p.raw[onLogins], p.raw[onOrders]))
	p.edit(t, `\..+)$`, `\.(?:orders|logins))$`)
	p.releasedCommand(t, released.V0110, nil, "config", "activate", "--reason", "test")

	old := p.startReleased(t, released.V0110, 0, oneSession)
	require.NoError(t, p.sendRound(t.Context()))
	p.awaitSQL(t, `select count(*) = 3 from dedup_ledger`)
	old.term(t)

	p.upgrade(t)
	for slot := range p.filters {
		p.filters[slot] = p.start(t, slot, oneSession)
	}
	p.underTraffic(t, "three topics are added", func() { p.deploy(t, p.eventEntries()...) })
	p.operate(t, func() func() {
		backup := p.copyData(t, pg)
		return func() { p.putBack(t, pg, backup) }
	})
}
