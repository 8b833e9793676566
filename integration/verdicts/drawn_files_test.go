package verdicts

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Every copy of the rule must agree on drawn files. Whatever they agree on, each transmission is
// delivered or has an item, no retry has either, and no contents pass twice.
//
//suite:full
func TestDrawnFiles(t *testing.T) {
	t.Parallel()
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			c := verdictCase{hub: true}
			for range 8 {
				flow := []string{"as2", "sftp"}[random.IntN(2)]
				contents, id := random.IntN(3), random.IntN(4)
				if random.IntN(4) == 0 { // the upload has grown
					contents = 10*len(flow) + id
				} else {
					id += 4 * contents
				}
				line := fmt.Sprintf("send `item;%d` @flow=%s @dedup-transfer-id=%d", contents, flow, id)
				require.NoError(t, c.add(line+" -> NEW", ""))
			}
			c.takeResults(t)
			t.Log("\n" + c.with(c.wanted()))

			transmitted, delivered := map[string]bool{}, map[string]bool{}
			for _, s := range c.sends {
				contents := string(s.record.Value)
				require.False(t, s.want == "NEW" && delivered[contents], s.text)
				require.False(t, transmitted[s.text] && s.want == "NEW", s.text)
				require.True(t, transmitted[s.text] || !strings.HasPrefix(s.want, "SEEN"), s.text)
				transmitted[s.text] = true
				delivered[contents] = delivered[contents] || s.want == "NEW"
			}
			c.check(t)
		})
	}
}
