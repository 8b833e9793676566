package cli

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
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
