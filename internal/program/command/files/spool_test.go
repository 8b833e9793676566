package files

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// spoolWith has the named files, each newer than the one before.
func spoolWith(t *testing.T, names ...string) *Spool {
	t.Helper()
	s := &Spool{In: t.TempDir(), Done: t.TempDir(), Warn: func(err error) { require.NoError(t, err) }}
	lock, err := s.Lock()
	require.NoError(t, err)
	t.Cleanup(func() { _ = lock.Close() })
	for i, name := range names {
		path := filepath.Join(s.In, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(t, os.WriteFile(path, []byte(name), 0o600))
		require.NoError(t, os.Chtimes(path, time.Time{}, time.Unix(int64(i+1), 0)))
	}
	return s
}

func scanned(t *testing.T, s *Spool, folder string) (found []Version, names []string) {
	t.Helper()
	found, err := s.Scan(folder)
	if folder == s.In {
		found, _, err = s.ScanIn()
	}
	require.NoError(t, err)
	for _, v := range found {
		names = append(names, v.Name)
	}
	return found, names
}

func TestSpoolChoosesFiles(t *testing.T) {
	t.Parallel()
	s := spoolWith(t, "z.edi", "p/in/A.XML", "a.edi", "a.edi.md5", "b.edi.filepart", "C.TMP", ".d.edi", ".git/e.edi", "p/out/f.xml")
	s.Exclude = []string{"*.md5", "*/out"}
	_, names := scanned(t, s, s.In)
	require.Equal(t, []string{"z.edi", "p/in/A.XML", "a.edi"}, names)
	s.Include = []string{"*.xml"}
	_, names = scanned(t, s, s.In)
	require.Equal(t, []string{"p/in/A.XML"}, names)

	_, err := s.Scan(s.In + "/a.edi")
	require.Error(t, err, "a file in a folder's place")
	require.NoError(t, os.RemoveAll(s.In))
	_, _, err = s.ScanIn()
	require.ErrorIs(t, err, os.ErrNotExist)
}

func TestSpoolRefusesFolders(t *testing.T) {
	t.Parallel()
	s, link := spoolWith(t, "sub/file"), t.TempDir()+"/link"
	require.NoError(t, os.Symlink(s.In, link))
	for _, c := range [][3]string{
		{s.In, s.Done, "another watcher"},
		{s.In, link + "/done", "contain"},
		{s.In + "/sub", s.In, "contain"},
		{s.In + "/none", t.TempDir(), "no such"},
		{s.In + "/sub/file", t.TempDir(), "not a directory"},
	} {
		_, err := (&Spool{In: c[0], Done: c[1]}).Lock()
		require.ErrorContains(t, err, c[2])
	}
}

func TestSpoolFollowsNoLinkThatReplacesAFolder(t *testing.T) {
	t.Parallel()
	s, outside := spoolWith(t, "p/a", "b"), spoolWith(t, "a").In
	found, _ := scanned(t, s, s.In)
	require.NoError(t, os.RemoveAll(s.In+"/p"))
	require.NoError(t, os.Symlink(outside, s.In+"/p"))
	require.Error(t, Move(s.In, s.Sending(), found))
	require.FileExists(t, outside+"/a")
	_, names := scanned(t, s, s.Sending())
	require.Equal(t, []string{"b"}, names)
}

func TestSpoolChecksABatchOnceMoreAfterItsGrace(t *testing.T) {
	t.Parallel()
	s := spoolWith(t, "a", "b")
	s.Grace = -time.Hour
	upload, err := os.OpenFile(s.In+"/a", os.O_WRONLY|os.O_APPEND, 0)
	require.NoError(t, err)
	defer upload.Close()
	claimAll(t, s)
	finish(t, s)
	_, err = upload.WriteString("more")
	require.NoError(t, err)

	claimGrown(t, s)
	_, names := scanned(t, s, s.Sending())
	require.Equal(t, []string{"a"}, names)
	grown, _ := s.Grown()
	require.Empty(t, grown)
	_, checked := s.Grown()
	require.Zero(t, checked, "the batch is forgotten")
}

func TestSpoolListsWhatItLeavesOut(t *testing.T) {
	t.Parallel()
	s := spoolWith(t, "a.edi", "a.md5", "id@host.tmp", ".DS_Store", ".partner/b.edi")
	s.Exclude = []string{"*.md5", ".DS_Store"}
	require.NoError(t, os.WriteFile(s.In+"/.keep", nil, 0o600))

	_, left, err := s.ScanIn()
	require.NoError(t, err)
	require.Equal(t, []Version{{Name: ".DS_Store"}, {Name: "a.md5"}}, left.Excluded)
	require.Len(t, left.Temporary, 2)
	require.Equal(t, ".partner", left.Temporary[0].Name)
	require.Equal(t, "id@host.tmp", left.Temporary[1].Name)
}

func TestSpoolNeedsItsLock(t *testing.T) {
	t.Parallel()
	for _, cause := range []error{unix.ENOLCK, unix.ENOTSUP} {
		require.ErrorIs(t, lockError(cause), cause)
	}
}
