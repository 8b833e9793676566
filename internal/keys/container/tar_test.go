package container

import (
	"archive/tar"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/dev/testwrap"
)

func contentsIn(value string) Contents { return Reader{}.Inspect([]byte(value), nil) }

func partsIn(value string) ([]string, msgkey.Code) {
	cut := Reader{}.Cut([]byte(value), nil, false)
	parts := make([]string, cut.Len())
	for i := range parts {
		parts[i] = string(cut.Part(i))
	}
	return parts, cut.Code
}

// tarEntry is a header and its content, without an end mark.
func tarEntry(tb testing.TB, h tar.Header, content string) string {
	tb.Helper()
	var out strings.Builder
	w := tar.NewWriter(&out)
	h.Size = max(h.Size, int64(len(content)))
	require.NoError(tb, w.WriteHeader(&h))
	return out.String() + content + strings.Repeat("\x00", -len(content)&(tarBlock-1))
}

func TestATarGivesOnlyItsFiles(t *testing.T) {
	t.Parallel()
	archive := tarEntry(t, tar.Header{Name: "out/", Typeflag: tar.TypeDir}, "") +
		tarEntry(t, tar.Header{Name: "../out/ä.xml"}, invoice) +
		tarEntry(t, tar.Header{Name: "soft", Typeflag: tar.TypeSymlink, Linkname: "tar_test.go"}, "") +
		tarEntry(t, tar.Header{Name: "out/._ä.xml"}, appleDouble+"Mac OS X") +
		tarEntry(t, tar.Header{Name: "out/Thumbs.db"}, "thumbnails") +
		tarEntry(t, tar.Header{Name: "out", Typeflag: tarFolderList}, "Yä.xml") +
		testwrap.Tar(1, "")

	c := contentsIn(archive)
	require.Empty(t, c.Code)
	require.Equal(t, [][]byte{[]byte(invoice)}, c.Files)
	require.Equal(t, Place{Wrappers: []string{"tar"}, Path: "../out/ä.xml"}, c.Items[0].Place)
}

func TestATarWithoutMagicIsKnownByItsChecksum(t *testing.T) {
	t.Parallel()
	archive := []byte(testwrap.Tar(1, invoice))
	clear(archive[tarMagic:tarBlock])
	copy(archive[tarChecksum:], "        ")
	require.False(t, isTar(archive))

	sum := 0
	for _, c := range archive[:tarBlock] {
		sum += int(c)
	}
	copy(archive[tarChecksum:], fmt.Sprintf("%06o\x00", sum))
	require.Equal(t, invoice, string(contentsIn(string(archive)).Files[0]))
}

func TestACutOrJoinedArchiveGivesNoFile(t *testing.T) {
	t.Parallel()
	archive := testwrap.Tar(1, invoice, table)
	for end := tarBlock; end < len(archive)-tarBlock; end += 64 {
		require.Equal(t, msgkey.TarBroken, contentsIn(archive[:end]).Code, end)
	}
	require.Equal(t, msgkey.TarBroken, contentsIn(archive+archive).Code)

	compressed := testwrap.Compressed(1, invoice)
	for end := 20; end < len(compressed); end++ {
		require.Equal(t, msgkey.P7MBroken, contentsIn(compressed[:end]).Code, end)
	}
	require.Equal(t, msgkey.P7MBroken, contentsIn(compressed+compressed).Code)

	start := testwrap.ZIP(2, invoice)[:200]
	require.Equal(t, msgkey.ZipBroken, contentsIn(zipOneVolume+start).Code)
	require.Equal(t, msgkey.PayloadArchive, contentsIn(zipVolumes+start).Code, "the first of several volumes")
}

func tarAndAS2PastALimit(tb testing.TB) []pastLimit {
	tb.Helper()
	deepTar, deepAS2 := table, table
	for range maxDepth + 1 {
		deepTar = testwrap.Tar(1, deepTar)
		deepAS2 = testwrap.Compressed(1, deepAS2)
	}
	mebibyte := strings.Repeat("a", 1<<20)
	link := tarEntry(tb, tar.Header{Name: "a", Typeflag: tar.TypeSymlink, Linkname: "b"}, "")
	packedEntry := gzipped(tarEntry(tb, tar.Header{Name: "a"}, mebibyte))

	return []pastLimit{
		{"large member", tarEntry(tb, tar.Header{Name: "a", Size: 1 << 40}, ""), msgkey.ContainerTooLarge},
		{"large tar.gz", strings.Repeat(packedEntry, 1000), msgkey.ContainerTooLarge},
		{"large AS2", testwrap.Compressed(1, strings.Repeat(mebibyte, 33)), msgkey.ContainerTooLarge},
		{"large together", testwrap.Tar(1, slices.Repeat([]string{testwrap.Compressed(1, mebibyte)}, 1000)...), msgkey.ContainerTooLarge},
		{"many entries", strings.Repeat(link, maxFiles) + testwrap.Tar(1, "a"), msgkey.ContainerTooManyFiles},
		{"deep tar", deepTar, msgkey.ContainerTooDeep},
		{"deep AS2", deepAS2, msgkey.ContainerTooDeep},
	}
}

func TestTarAndCompressedAS2HaveTheLimitsOfZIP(t *testing.T) {
	t.Parallel()
	for _, c := range tarAndAS2PastALimit(t) {
		require.Equal(t, c.code, contentsIn(c.value).Code, c.name)
	}
}

// BenchmarkTarAndAS2PastALimit covers the split stage and the filter.
func BenchmarkTarAndAS2PastALimit(b *testing.B) {
	for _, c := range tarAndAS2PastALimit(b) {
		b.Run(c.name, func(b *testing.B) {
			b.ReportAllocs()
			before := cpuNanos(b)
			for b.Loop() {
				if _, code := partsIn(c.value); code == "" {
					contentsIn(c.value)
				}
			}
			b.ReportMetric(float64(cpuNanos(b)-before)/1e6/float64(b.N), "CPU-ms/op")
		})
	}
}

// BenchmarkTarAndLotTenTimesAsLarge compares the CPU time for 500 and for 5,000 invoices.
func BenchmarkTarAndLotTenTimesAsLarge(b *testing.B) {
	numbers, invoices := make([]int, 5000), make([]string, 5000)
	for i := range numbers {
		numbers[i], invoices[i] = i+1, testwrap.Lot(i+1)
	}
	cost := func(file string, times int) float64 {
		before := cpuNanos(b)
		for range times {
			partsIn(file)
		}
		return float64(cpuNanos(b)-before) / float64(times)
	}

	for name, files := range map[string][2]string{
		"tar": {testwrap.Tar(1, invoices[:500]...), testwrap.Tar(1, invoices...)},
		"lot": {testwrap.Lot(numbers[:500]...), testwrap.Lot(numbers...)},
	} {
		b.Run(name, func(b *testing.B) {
			var small, large float64
			for b.Loop() {
				small += cost(files[0], 10)
				large += cost(files[1], 1)
			}
			b.ReportMetric(large/small, "times")
		})
	}
}

// FuzzTarAndCompressed reads its input as such a wrapper, and as the file in one.
func FuzzTarAndCompressed(f *testing.F) {
	for _, seed := range []string{
		testwrap.Tar(1, table), testwrap.Tar(2, orders(1), table), testwrap.Compressed(1, table), zipOneVolume + testwrap.ZIP(2, table),
	} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, file string) {
		require.NotEmpty(t, contentsIn(file).Files)
		if zipped := contentsIn(testwrap.ZIP(2, file)); zipped.Code == "" {
			require.Equal(t, zipped.Files, contentsIn(testwrap.Tar(1, file)).Files)
		}

		entity := Reader{}.open([]byte(testwrap.Compressed(1, file))).Content
		require.True(t, strings.HasSuffix(string(entity), "\r\n\r\n"+file))
	})
}
