package repocheck

import (
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A rule for documents belongs behind processor.Decoder, or in the files of topics that are named here.
func TestThePlainFilterReadsNoDocument(t *testing.T) {
	t.Parallel()
	forDocuments := map[string]bool{"topics/document.go": true, "topics/facts.go": true}
	readsDocument := regexp.MustCompile(`docalias\.|\b(r|reg|Registration|recovered)\.(Document|Sender|Facts)\b`)

	read := 0
	for _, f := range treeFiles(t, ".go") {
		dir := path.Dir(f.path)
		if dir != "processor" && dir != "topics" || strings.HasSuffix(f.path, "_test.go") {
			continue
		}
		read++
		require.Equal(t, forDocuments[f.path], readsDocument.MatchString(f.text), f.path)
	}
	require.Positive(t, read)
}
