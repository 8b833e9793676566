package send

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/program/command/files"
)

var halfCSV = strings.Repeat("4711;10\n", 600) + "47"

// watched is a watcher whose scans the test makes.
type watched struct {
	Watcher
	t       *testing.T
	uploads int64
}

func newWatched(t *testing.T) *watched {
	t.Helper()
	w := &watched{t: t}
	w.Spool = files.Spool{In: t.TempDir(), Done: t.TempDir(), Warn: func(err error) { require.NoError(t, err) }}
	return w
}

// upload writes a file that is newer than all before it.
func (w *watched) upload(name, content string) {
	path := filepath.Join(w.In, name)
	require.NoError(w.t, os.MkdirAll(filepath.Dir(path), 0o750))
	require.NoError(w.t, os.WriteFile(path, []byte(content), 0o600))

	w.uploads++
	require.NoError(w.t, os.Chtimes(path, time.Time{}, time.Unix(w.uploads, 0)))
}

// scan takes the files that are ready once a time has passed since the last scan.
func (w *watched) scan(after time.Duration) (names []string) {
	for v := range w.unsent.since {
		w.unsent.since[v] = time.Unix(1, 0).UnixMilli()
	}
	for _, v := range w.settled(time.Unix(1, 0).Add(after))[w.In] {
		names = append(names, v.Name)
		require.NoError(w.t, os.Remove(filepath.Join(w.In, v.Name)))
	}
	return names
}

func TestOnlyALongUnknownTextWithoutItsLastLineEndWaits(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		content string
		waits   bool
	}{
		"half a CSV":      {halfCSV, true},
		"half in UTF-16":  {"\xFF\xFE" + strings.Repeat("1\x00", 3000), true},
		"a whole CSV":     {halfCSV + "\n", false},
		"whole in UTF-16": {"\xFF\xFE" + strings.Repeat("1\x00\n\x00", 3000), false},
		"a file of DOS":   {halfCSV + "\r\n\x1A", false},
		"a short text":    {halfCSV[:uploadBlock], false},
		"EDIFACT":         {"UNB+" + halfCSV, false},
		"XML":             {"<a>" + halfCSV + "</a>", false},
		"a PDF":           {"%PDF-1.4\n" + halfCSV, false},
		"a binary file":   {"PK\x03\x04\x00" + halfCSV, false},
	} {
		w := newWatched(t)
		w.upload("file", c.content)
		require.Empty(t, w.scan(0), name)
		require.Equal(t, c.waits, len(w.scan(time.Minute)) == 0, name)
		require.Equal(t, c.waits, len(w.scan(stallTime)) == 1, name)
	}
}

func TestAStalledUploadKeepsItsPlaceInItsFolder(t *testing.T) {
	t.Parallel()
	w := newWatched(t)
	w.upload("a/first.csv", "1\n")
	w.upload("a/stalls.csv", halfCSV)
	w.upload("a/later.csv", "2\n")
	w.upload("b/other.csv", "3\n")
	require.Empty(t, w.scan(0))
	require.Equal(t, []string{"a/first.csv", "b/other.csv"}, w.scan(time.Second))

	w.upload("a/stalls.csv", halfCSV+"12;5\n")
	require.Empty(t, w.scan(time.Second))
	require.Equal(t, []string{"a/stalls.csv"}, w.scan(time.Second))
	require.Equal(t, []string{"a/later.csv"}, w.scan(time.Second))
}

func TestWholeTextsWithoutALastLineEndWaitTogether(t *testing.T) {
	t.Parallel()
	w := newWatched(t)
	w.upload("1.csv", halfCSV)
	w.upload("2.csv", halfCSV)
	require.Empty(t, w.scan(0))
	require.Empty(t, w.scan(time.Second))
	require.Equal(t, []string{"1.csv", "2.csv"}, w.scan(stallTime))
}
