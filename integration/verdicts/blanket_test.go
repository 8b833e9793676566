package verdicts

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger/ledgertest"
)

func TestTheFirstReleaseAfterABlanketOrderPasses(t *testing.T) {
	t.Parallel()
	cases, err := parseCases(`case The first release after a blanket order passes, and an altered one does not
		preset hub
		send set.x12 head=BEG*00*BK*4500**20261102                 -> NEW
		send set.x12 type=860 head=BCH*04*BK*4500                  -> DRIFT correction
		send set.x12 head=BEG*00*RL*4500**20261102                 -> DRIFT correction version-of=1
		send set.x12 head=BEG*00*RL*4500**20261102 control=2       -> DRIFT drift.repeated
		send set.x12 head=BEG*00*RL*4500**20261102 line=QTY*01*11  -> DRIFT hash.body/4 +review`)
	require.NoError(t, err)
	c := &cases[0]
	require.Equal(t, c.wanted(), newRun(t, c, postgres).register(0, 1).withItems())
	require.Equal(t, c.verdicts(), newRun(t, c, ledgertest.NewReference(time.Now)).tried())
}
