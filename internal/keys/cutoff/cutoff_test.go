package cutoff_test

import (
	"encoding/base64"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/testwrap"
	"dedupledger/internal/keys/cutoff"
)

func TestEveryCutIsFound(t *testing.T) {
	t.Parallel()
	decoded := func(text string) string {
		file, err := base64.StdEncoding.DecodeString(text)
		require.NoError(t, err)
		return string(file)
	}
	const order = "UNB+UNOC:3+A+B+261102:0900+1'UNH+1+ORDERS:D:96A:UN'BGM+220+1'UNT+3+1'UNZ+1+1'"
	const enveloped = "\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x03"

	for name, c := range map[string]struct {
		file       string
		head, tail int // in which a cut does not show
	}{
		// The programs of these names have packed a text of two lines.
		"7z":    {testwrap.SevenZip(), 6, 0},
		"bzip2": {decoded("QlpoOTFBWSZTWetLGA8AAAPJgAAQMAgCIiQgIAAiAyaaEAMHlgJhHmfF3JFOFCQ60sYDwA=="), 4, 0},
		"xz":    {decoded("/Td6WFoAAATm1rRGAgAhARYAAAB0L+WjAQAMaXRlbTtxdHkKMTsyCgAAAABfPiaqSY4EoAABJQ1xGcS2H7bzfQEAAAAABFla"), 6, 0},
		"zstd":  {decoded("KLUv/SQNaQAAaXRlbTtxdHkKMTsyCiQHxMM="), 5, 0},

		"gzip":         {testwrap.Gzip(1, order), 3, 0},
		"ZIP":          {testwrap.ZIP(1, order), 4, 0},
		"tar":          {testwrap.Tar(1, order), 265, 512},
		"PDF":          {testwrap.FacturX(1, order), 5, 1},
		"CMS":          {"\x30\x11" + enveloped + "\xA0\x04data", 11, 0},
		"streamed CMS": {"\x30\x80" + enveloped + "\xA0\x80data\x00\x00\x00\x00", 11, 0},

		"RAR 5":   {"Rar!\x1A\x07\x01\x00" + "sum.\x03\x01\x00\x00" + "sum.\x05\x02\x03\x01\x04xdata" + "sum.\x03\x05\x04\x00", 8, 0},
		"OpenPGP": {"-----BEGIN PGP MESSAGE-----\r\n\r\nabcd\r\n-----END PGP MESSAGE-----", 11, 16},
		"XML":     {"<?xml version='1.0' encoding='windows-1252'?><Lot><No>\xE4&own;</No><No/></Lot>", 50, 0},
		"EDIFACT": {order + order, len(order) + 4, 1},
	} {
		require.False(t, cutoff.Is([]byte(c.file)), name)
		for n := c.head; n < len(c.file)-c.tail; n++ {
			require.True(t, cutoff.Is([]byte(c.file[:n])), "%s, cut to %d bytes", name, n)
		}
	}
	require.False(t, cutoff.Is([]byte("item;qty\n1;")), "a text shows no cut")
}
