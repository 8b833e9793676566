package repocheck

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var (
	parameterPath = regexp.MustCompile(`\bp_doc ?(->|#>|\?)`)
	jsonPath      = regexp.MustCompile(`(?:->>?|#>>?| \?[|&]? )'\{?([\w,]+)\}?'`)
	jsonTag       = regexp.MustCompile(`json:"(\w+)`)
	mapKey        = regexp.MustCompile(`"(\w+)":`)
	objectKey     = regexp.MustCompile(`[(,]\s*'(\w+)',`)
)

// A mistyped field of a type is an error, while a mistyped path is null.
func TestNoFunctionReadsItsDocumentByAPath(t *testing.T) {
	t.Parallel()
	for name, text := range sqlFunctions(t) {
		require.Empty(t, parameterPath.FindString(text), "%s: turn p_doc into a type, as dedup_as_request does", name)
	}
}

// Stored documents are read by paths, because their indexes are. This finds a name that nobody writes.
func TestEveryNameInAJSONPathIsWritten(t *testing.T) {
	t.Parallel()
	written := map[string]bool{}
	note := func(name *regexp.Regexp, text string) {
		for _, match := range name.FindAllStringSubmatch(text, -1) {
			written[match[1]] = true
		}
	}
	for _, f := range treeFiles(t, ".go") {
		if isProduct(f.path) {
			note(jsonTag, f.text)
			note(mapKey, f.text)
		}
	}
	functions := sqlFunctions(t)
	for _, text := range functions {
		note(objectKey, text)
	}

	var unknown []string
	paths := 0
	for function, text := range functions {
		for _, match := range jsonPath.FindAllStringSubmatch(text, -1) {
			paths++
			for name := range strings.SplitSeq(match[1], ",") {
				if !written[name] && strings.Trim(name, "0123456789") != "" {
					unknown = append(unknown, function+": "+name)
				}
			}
		}
	}
	require.Greater(t, paths, 100)
	require.Empty(t, unknown)
}
