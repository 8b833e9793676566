package decode_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/keys/decode"
)

func header(name, value string) kgo.RecordHeader {
	return kgo.RecordHeader{Key: name, Value: []byte(value)}
}

func TestSourceName(t *testing.T) {
	t.Parallel()
	in, err := decode.NewInput(nil, map[string]string{"sftp-filename": "upload"})
	require.NoError(t, err)
	for want, headers := range map[string][]kgo.RecordHeader{
		"":                                 {header("dedup-key", "k"), header("message-id", "<>")},
		"partner%2F1@x":                    {header("filename", "partner/<1@x>")},
		"own":                              {header("Dedup-File-Name", "own"), header("upload", "other")},
		"renamed":                          {header("dedup-file-name", ""), header("upload", "renamed")},
		"in%2Fa.edi/1@x":                   {header("Message-ID", " <1@x>"), header("CamelFileName", "in/a.edi")},
		"%7C%00%FF%25":                     {header("filename", "|\x00\xff%")},
		strings.Repeat("%C3%BC", 99) + "x": {header("file.name", strings.Repeat("ü", 1<<16)+"x")},
	} {
		require.Equal(t, want, decode.SourceName(in, headers))
	}
}
