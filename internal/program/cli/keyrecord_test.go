package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestKeyWithOnlyATopicDecodesAWholeRecord(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "dedup.yaml")
	require.NoError(t, os.WriteFile(file, []byte(`
preset: hub
topics:
  ids:
    raw-ingest.shop: /id
    refunds: {id: /id, tenant: "header:tenant-id", window: 12d}
flows:
  - {match: "acme:refunds", window: 3d}
`), 0o600))

	for args, want := range map[string]struct {
		code int
		says string
	}{
		"refunds --header tenant-id=acme":        {0, `acme:refunds\nkey +json:A\n(?s:.*)window +3d`},
		"refunds --header tenant-id=beta":        {0, `beta:refunds\nkey +json:A\n(?s:.*)window +12d`},
		"refunds --header tenant=acme":           {1, `tenant\.missing`},
		"refunds":                                {1, `tenant\.missing`},
		"raw-ingest.shop --record-key acme:shop": {0, `acme:shop\nkey +json:A\n`},
		"raw-ingest.shop":                        {1, `scope\.malformed`},
		"mistyped":                               {2, `names no topic`},
		"refunds --lenient":                      {2, `omit`},
	} {
		got := call{stdin: []byte(`{"id":"A"}`)}.run(t, append([]string{"key", "-c", file, "-", "--topic"}, strings.Fields(args)...)...)
		require.Equal(t, want.code, got.code, "%s: %s", args, got.stderr)
		require.Regexp(t, want.says, got.stdout+got.stderr, args)
	}
}
