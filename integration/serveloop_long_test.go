//go:build long

package integration

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// With no filter anywhere, a caller's resends are counted, the log names the partner and
// the list names the key.
func TestServePartnerInALoop(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{})
	f := b.serve(t)
	key := f.resendInALoop(t)
	line := loopLines(f.text(t))
	require.Len(t, line, 1)
	require.Contains(t, line[0], "4098765000014")
	groups := f.asked(t, "/v1/sightings", "groupBy", "key", "minRepeats", "20")["groups"]
	require.Len(t, groups, 1)
	require.Contains(t, fmt.Sprint(groups), "key:"+key)
	t.Logf("%s%v", line[0], groups)
	f.term(t)
}
