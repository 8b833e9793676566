package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestKeyShowsAHash(t *testing.T) {
	t.Parallel()
	hashed := func(value string) []string {
		return strings.Fields(call{stdin: []byte(value)}.run(t, "key", "--hash", "body", "-").stdout)
	}
	first, renumbered := hashed(interchange), hashed(strings.ReplaceAll(interchange, "77001", "77002"))
	require.Equal(t, []string{interchangeKey, "body/1"}, first[:2])
	require.Equal(t, first[2], renumbered[2])
	require.Equal(t, []string{"-", "raw", sum("a;1")}, hashed("a;1"))
	o := call{stdin: []byte(interchange)}.run(t, "key", "--hash", "body", "-o", "jsonl", "-")
	require.Contains(t, o.stdout, `"hashMode":"body/1","canonicalSha256":"`+first[2])
	require.Contains(t, call{}.run(t, "key", "--hash", "md5", "-").stderr, "unknown payload-hash mode")
}

func TestKeyRefusesWhatTheFilterFindsTooLarge(t *testing.T) {
	t.Parallel()
	environ := []string{"DEDUP_TOPICS_MAX_RECORD_BYTES=1KiB"}
	fits := interchange + strings.Repeat("\n", 1024-len(interchange))
	file := filepath.Join(t.TempDir(), "large.edi")
	require.NoError(t, os.WriteFile(file, []byte(fits+"\n"), 0o600))
	for _, o := range []outcome{
		call{environ: environ, stdin: []byte(fits + "\n")}.run(t, "key", "-"),
		call{environ: environ}.run(t, "key", "--scope", "a:b", file),
	} {
		require.Equal(t, exitFailed, o.code)
		require.Contains(t, o.stderr, "topics.max_record_bytes")
	}
	o := call{environ: environ, stdin: []byte(fits)}.run(t, "key", file, "-")
	require.Equal(t, exitFailed, o.code)
	require.Contains(t, o.stdout, interchangeKey, "the other file is still read")
}
