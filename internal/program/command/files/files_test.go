package files

import (
	"bytes"
	"compress/gzip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
)

func write(t *testing.T, name, text string) {
	t.Helper()
	require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o700))
	require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
}

func list(t *testing.T, order Order, names ...string) *Listing {
	t.Helper()
	l, err := List(t.Context(), names, order, func(string, int64, int64) {})
	require.NoError(t, err)
	return l
}

func TestOrder(t *testing.T) {
	t.Chdir(t.TempDir())
	names := []string{"09.edi", "9.edi", "10.edi", "a.edi", "a (2).edi", "a (10).edi", "a - Copy.edi", "b/1.edi", "c.2", "c.10"}
	for i, name := range names {
		write(t, name, "")
		require.NoError(t, os.Chtimes(name, time.Time{}, time.Unix(int64(1000-i), 0)))
	}
	require.Equal(t, names, list(t, ByName, ".").Paths)
	slices.Reverse(names)
	require.Equal(t, names, list(t, ByTime, ".").Paths)
	require.Equal(t, []string{"c.2", "b/1.edi", "c.2"}, list(t, ByName, "c.2", "b", "c.2", "b").Paths)
}

func TestEveryEntryIsListedOnceOrNamed(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{"in/a", "in/.git/x", "in/Thumbs.db", "other/b"} {
		write(t, name, "")
	}
	for link, target := range map[string]string{"again": "a", "broken": "none", "loop": ".", "out": "../other", "self": "self"} {
		require.NoError(t, os.Symlink(target, "in/"+link))
	}
	require.NoError(t, syscall.Mkfifo("in/pipe", 0o600))
	l := list(t, ByName, "in")
	require.Equal(t, []string{"in/a", "in/out/b"}, l.Paths)
	failed := map[string]bool{}
	for _, s := range l.Skipped {
		failed[filepath.Base(s.File)] = s.Failed
	}
	require.Equal(t, map[string]bool{".git": false, "Thumbs.db": false, "again": false, "loop": false, "pipe": false, "broken": true, "self": true}, failed)
	require.Equal(t, []string{"in/.git/x"}, list(t, ByName, "in/.git").Paths)
	require.Equal(t, 1, Failures(list(t, ByName, "in/pipe").Skipped))
}

func TestRecords(t *testing.T) {
	t.Chdir(t.TempDir())
	const lines = "{\"a\":1}\r\n\r\n{\"a\":2}"
	wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(lines)
	require.NoError(t, err)
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_, _ = z.Write([]byte(lines))
	require.NoError(t, z.Close())
	two, huge := map[int]string{1: `{"a":1}`, 3: `{"a":2}`}, strings.Repeat("x", 2*headBytes)
	r := NewReader(100, &rules.Flow{Extractors: []string{msgkey.JSON}})
	for name, c := range map[string]struct {
		text string
		want map[int]string // by line
	}{
		"plain.txt":   {lines, two},
		"mark.json":   {"\ufeff" + lines + "\n", two},
		"mac.jsonl":   {strings.ReplaceAll(lines, "\n", ""), two},
		"array.jsonl": {"[\n{}\n]", map[int]string{0: "[\n{}\n]"}},
		"wide.jsonl":  {wide, two},
		"a.jsonl.gz":  {packed.String(), two},
		"cut.gz":      {packed.String()[:packed.Len()-4], map[int]string{1: two[1], 3: "unexpected EOF"}},
		"pretty.json": {"{\n\"a\":1}\n", map[int]string{0: "{\n\"a\":1}\n"}},
		"empty.jsonl": {"", map[int]string{0: ""}},
		"long.NDJSON": {huge + "\n{}", map[int]string{1: ErrTooLarge.Error(), 2: "{}"}},
		"huge.bin":    {huge, map[int]string{0: ErrTooLarge.Error()}},
	} {
		write(t, name, c.text)
		got := map[int]string{}
		for rec := range r.Records(name) {
			if got[rec.Line] = string(rec.Value); rec.Err != nil {
				got[rec.Line] = rec.Err.Error()
			} else {
				require.NotNil(t, rec.Value, "a null value would be a tombstone")
			}
		}
		require.Equal(t, c.want, got, name)
	}
	require.Equal(t, []Record{{File: "plain.txt", Value: []byte(lines)}}, slices.Collect(NewReader(100, nil).Records("plain.txt")))
}
