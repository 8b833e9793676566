//go:build tools

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheFlowsPageShowsDocumentsThatAreKeptApart(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1, Flows: `- {match: "*:edi", aliases: []}`})
	tokens := writeTokens(t, "", tokenEntry("maria", "operator", `["*"]`, "[read]"), tokenEntry("beta", "beta", "[beta]", "[read]"))
	f := b.start(t, 0, "DEDUP_PRESET=hub", "DEDUP_SEPARATE_FLOWS=acme:test", "DEDUP_HTTP_TOKENS_FILE="+tokens, "DEDUP_HTTP_SEARCH_TIMEOUT=1m")
	require.Equal(t, []string{"NEW", "NEW", "NEW", "NEW"},
		b.verdictsOf(t, order("acme:as2", "1", 5), order("acme:edi", "1", 5), order("beta:as2", "1", 5), order("beta:edi", "1", 5)))
	browse(t, "apart.test.js", map[string]string{"server": f.url})
}
