package crash

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// tag is the build tag under which the filter asks at each point what is to
// happen there.
const tag = "faultpoints"

// root is the module's folder, seen from this package's tests.
const root = "../.."

var named = regexp.MustCompile(`\.at\("([^"]*)"\)`)

// steps are the names of the points between two steps, as the filter's source
// has them.
func steps(t testing.TB) (names []string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(root, "processor", "*.go"))
	require.NoError(t, err)
	for _, f := range files {
		text, err := os.ReadFile(f)
		require.NoError(t, err)
		for _, m := range named.FindAllSubmatch(text, -1) {
			require.NotContains(t, names, string(m[1]), "two points of one name")
			names = append(names, string(m[1]))
		}
	}
	slices.Sort(names)
	return names
}
