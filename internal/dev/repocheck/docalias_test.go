package repocheck

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Code that takes the key apart by itself comes to disagree with the code that writes it.
func TestOnlyOnePackageSpellsADocumentsKey(t *testing.T) {
	t.Parallel()
	spelled := regexp.MustCompile("[\"'`^]document:[^ ]|msgkey\\.Document ?\\+ ?\":")
	for _, f := range treeFiles(t, ".go") {
		if !strings.HasSuffix(f.path, "_test.go") && !strings.HasPrefix(f.path, "internal/core/docalias/") {
			require.Empty(t, spelled.FindString(readRoot(t, f.path)), "%s: use internal/core/docalias", f.path)
		}
	}
}
