package cli

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestExceptTakesTheDocumentedKinds(t *testing.T) {
	t.Parallel()
	o := call{}.run(t, "actions", "--except", "dismiss,paylod")
	require.Equal(t, 2, o.code)
	require.Contains(t, o.stderr, `"paylod"`)

	page, err := os.ReadFile("../../docs/tables.md")
	require.NoError(t, err)
	list := regexp.MustCompile("`kind` is (`skip`.*`)").FindSubmatch(page)
	require.NotNil(t, list)
	require.ElementsMatch(t, actionKinds(), strings.Fields(strings.NewReplacer("`", "", ",", "", " or ", " ").Replace(string(list[1]))))
}
