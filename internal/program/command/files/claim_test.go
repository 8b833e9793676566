package files

import (
	"encoding/gob"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// claimAll claims the watched folder's files.
func claimAll(t *testing.T, s *Spool) {
	t.Helper()
	found, _ := scanned(t, s, s.In)
	require.NoError(t, s.Claim(s.In, found))
}

// claimGrown claims the sent files that have changed.
func claimGrown(t *testing.T, s *Spool) {
	t.Helper()
	grown, _ := s.Grown()
	require.Len(t, grown, 1)
	for folder, list := range grown {
		require.NoError(t, s.Claim(folder, list))
	}
}

// storedTransfers reads the claim as a restarted watcher does.
func storedTransfers(t *testing.T, s *Spool) Transfers {
	t.Helper()
	claimed, _ := scanned(t, s, s.Sending())
	transfers, err := (&Spool{In: s.In, Done: s.Done}).TransfersOf(claimed)
	require.NoError(t, err)
	return transfers
}

func finish(t *testing.T, s *Spool) Transfers {
	t.Helper()
	claimed, _ := scanned(t, s, s.Sending())
	sent := map[Version]bool{}
	for _, v := range claimed {
		sent[v] = true
	}
	transfers := storedTransfers(t, s)
	require.NoError(t, s.Finish(sent, transfers))
	return transfers
}

func onlyMatch(t *testing.T, glob string) string {
	t.Helper()
	paths, err := filepath.Glob(glob)
	require.NoError(t, err)
	require.Len(t, paths, 1)
	return paths[0]
}

func TestATransferKeepsItsID(t *testing.T) {
	t.Parallel()
	s := spoolWith(t, "a", "b")
	s.Grace = time.Hour
	upload, err := os.OpenFile(s.In+"/a", os.O_WRONLY|os.O_APPEND, 0)
	require.NoError(t, err)
	defer upload.Close()

	claimAll(t, s)
	first := storedTransfers(t, s)
	require.NotEqual(t, first["a"], first["b"])
	require.Equal(t, first, finish(t, s), "after a crash")

	require.NoError(t, os.WriteFile(s.In+"/a", []byte("a"), 0o600))
	require.NoError(t, os.Chtimes(s.In+"/a", time.Time{}, time.Unix(1, 0)))
	claimAll(t, s)
	require.NotEqual(t, first["a"], finish(t, s)["a"], "a new file with the same name, time and content")

	for range 2 {
		_, err = upload.WriteString("more")
		require.NoError(t, err)
		claimGrown(t, s)
		require.Equal(t, first["a"], finish(t, s)["a"], "the first upload has grown")
	}
}

func TestCompressedFilesAreNotSentAgain(t *testing.T) {
	t.Parallel()
	s := spoolWith(t, "a")
	claimAll(t, s)
	finish(t, s)

	sent := onlyMatch(t, s.Done+"/sent/*/*/a")
	require.NoError(t, os.Rename(sent, sent+".gz"))
	grown, _ := s.Grown()
	require.Empty(t, grown)
}

func TestSpoolOfARelease070(t *testing.T) {
	t.Parallel()
	s := spoolWith(t, "a", "b")
	found, _ := scanned(t, s, s.In)
	require.NoError(t, Move(s.In, s.Sending(), found))
	first := storedTransfers(t, s)
	require.Len(t, first, 2)
	require.Equal(t, first, finish(t, s))

	list, err := os.Create(onlyMatch(t, s.Done+"/.grace/*"))
	require.NoError(t, err)
	require.NoError(t, gob.NewEncoder(list).Encode(map[Version]bool{found[0]: true, found[1]: true}))
	require.NoError(t, list.Close())
	require.NoError(t, os.WriteFile(onlyMatch(t, s.Done+"/sent/*/*/a"), []byte("a and more"), 0o600))

	claimGrown(t, s)
	again := storedTransfers(t, s)
	require.Len(t, again, 1)
	require.NotEmpty(t, again["a"])
}
