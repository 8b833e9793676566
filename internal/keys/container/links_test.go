package container

import (
	"archive/tar"
	"archive/zip"
	"io/fs"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/dev/testwrap"
)

func filesByPath(c Contents) map[string]string {
	files := map[string]string{}
	for _, it := range c.Items {
		files[it.Path] = string(it.Content)
	}
	return files
}

func TestALinkInATarIsACopyOfItsTarget(t *testing.T) {
	t.Parallel()
	hard := func(name, target string) string {
		return tarEntry(t, tar.Header{Name: name, Typeflag: tar.TypeLink, Linkname: target}, "")
	}
	soft := func(name, target string) string {
		return tarEntry(t, tar.Header{Name: name, Typeflag: tar.TypeSymlink, Linkname: target}, "")
	}
	file := tarEntry(t, tar.Header{Name: "a/list.csv"}, table)

	for name, c := range map[string]struct {
		entries string
		copies  []string
	}{
		"hard":                 {file + hard("b/list.csv", "./a/list.csv"), []string{"b/list.csv"}},
		"symbolic":             {file + soft("b/list.csv", "../a/list.csv"), []string{"b/list.csv"}},
		"before its target":    {soft("b.csv", "a/list.csv") + file, []string{"b.csv"}},
		"to a link":            {file + soft("c.csv", "b.csv") + hard("b.csv", "a/list.csv"), []string{"b.csv", "c.csv"}},
		"to a folder":          {file + soft("b", "a"), []string{"b/list.csv"}},
		"through a folder":     {file + soft("b", "a") + soft("c.csv", "b/list.csv"), []string{"b/list.csv", "c.csv"}},
		"to a replaced file":   {file + hard("b.csv", "a/list.csv") + tarEntry(t, tar.Header{Name: "a/list.csv"}, ""), []string{"b.csv"}},
		"to a system file":     {file + tarEntry(t, tar.Header{Name: "Thumbs.db"}, table) + hard("b.csv", "Thumbs.db"), []string{"b.csv"}},
		"as a system file":     {file + hard("Thumbs.db", "a/list.csv"), nil},
		"out of the archive":   {file + soft("b.csv", "/a/list.csv") + soft("c.csv", "../a/list.csv"), nil},
		"in a circle":          {file + soft("b", "c") + soft("c", "b"), nil},
		"to a folder above it": {file + soft("a/self", ".") + soft("a/up", ".."), nil},
	} {
		archive := []byte(c.entries + testwrap.Tar(1, ""))
		want := map[string]string{"a/list.csv": table}
		require.Equal(t, want, filesByPath(NewReader(msgkey.Version8, nil).Inspect(archive, nil)), name)

		for _, path := range c.copies {
			want[path] = table
		}
		require.Equal(t, want, filesByPath(contentsIn(string(archive))), name)
	}

	require.Equal(t, msgkey.TarBroken, contentsIn(file+hard("b.csv", "gone.csv")+testwrap.Tar(1, "")).Code)
}

func TestALinkInAZIPIsACopyOfItsTarget(t *testing.T) {
	t.Parallel()
	var archive strings.Builder
	w := zip.NewWriter(&archive)
	for _, m := range []struct {
		name, content string
		mode          fs.FileMode
	}{{"a/list.csv", table, 0}, {"b/list.csv", "../a/list.csv", fs.ModeSymlink}, {"c.csv", "/etc/c.csv", fs.ModeSymlink}} {
		h := &zip.FileHeader{Name: m.name}
		h.SetMode(m.mode)
		member, err := w.CreateHeader(h)
		require.NoError(t, err)
		_, err = member.Write([]byte(m.content))
		require.NoError(t, err)
	}
	require.NoError(t, w.Close())

	require.Equal(t, map[string]string{"a/list.csv": table, "b/list.csv": table}, filesByPath(contentsIn(archive.String())))
	before := NewReader(msgkey.Version8, nil).Inspect([]byte(archive.String()), nil)
	require.Equal(t, "../a/list.csv", filesByPath(before)["b/list.csv"])
}

func TestLinksCountTowardsTheLimits(t *testing.T) {
	t.Parallel()
	large := tarEntry(t, tar.Header{Name: "a"}, strings.Repeat("a", 1<<20))
	link := tarEntry(t, tar.Header{Name: "b", Typeflag: tar.TypeLink, Linkname: "a"}, "")
	require.Equal(t, msgkey.ContainerTooLarge, contentsIn(large+strings.Repeat(link, 32)+testwrap.Tar(1, "")).Code)

	var folders strings.Builder
	for i := range 200 {
		folders.WriteString(tarEntry(t, tar.Header{Name: "a/" + strconv.Itoa(i)}, "a"))
		folders.WriteString(tarEntry(t, tar.Header{Name: strconv.Itoa(i), Typeflag: tar.TypeSymlink, Linkname: "a"}, ""))
	}
	require.Equal(t, msgkey.ContainerTooManyFiles, contentsIn(folders.String()+testwrap.Tar(1, "")).Code)
}
