package cli

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
)

func TestActionsTakesTheDocumentedKinds(t *testing.T) {
	t.Parallel()
	_, c := startAPI(t)
	for _, flag := range []string{"--except=dismiss,paylod", "--kind=paylod"} {
		o := c.run(t, "actions", flag)
		require.Equal(t, 2, o.code, flag)
		require.Contains(t, o.stderr, `"paylod"`)
	}

	page, err := os.ReadFile("../../../migrations/README.md")
	require.NoError(t, err)
	list := regexp.MustCompile("`kind` is (`skip`.*`)").FindSubmatch(page)
	require.NotNil(t, list)
	require.ElementsMatch(t, actionKinds(), strings.Fields(strings.NewReplacer("`", "", ",", "", " or ", " ").Replace(string(list[1]))))
}

func TestAReplayThatMatchedNothingIsIncompleteAndHasItsTenant(t *testing.T) {
	t.Parallel()
	s, c := startAPI(t)
	s.answer = `{"items":[{"id":"7","kind":"replay","detail":{"id":"r","outcome":"done","counts":{},"selection":{"tenant":"globex"}}}]}`
	require.Contains(t, c.run(t, "actions").stdout, "incomplete")
	require.Contains(t, c.run(t, "actions", "-o", "csv").stdout, ",done,r,globex,")

	var said strings.Builder
	require.NoError(t, printReplay(&said, &client.Replay{ID: "r", State: client.ReplayDone}, false))
	require.Contains(t, said.String(), "replay r: incomplete")
}
