package cli

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestKeyAdvisesOnContainers(t *testing.T) {
	t.Parallel()
	for payload, advice := range map[string]string{"\x1f\x8b\x08": "gzip file is truncated", "PK\x03\x04": "one record per file", "Obj\x01": "convert it to JSON"} {
		o := call{stdin: []byte(payload)}.run(t, "key", "--scope", "acme:sftp", "-")
		require.Equal(t, exitFailed, o.code)
		require.Contains(t, o.stdout, advice)
	}
}
