package yamlfile

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestInvisibleCausesAreNamed(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{"a:\n\tb: 1": "line 2 is indented with a tab", "a: 1\nb:\u00a02\nc: 3": "line 2 has a no-break space"} {
		var f File
		require.Nil(t, f.Top([]byte(text)))
		require.ErrorContains(t, f.Problems, want)
	}
}

func TestNoBreakSpaceInValidYAMLIsNamed(t *testing.T) {
	t.Parallel()
	var f File
	f.Report(f.Top([]byte("url:\u00a0x")), "postgres", "not a section")
	require.ErrorContains(t, f.Problems, "no-break space")
}
