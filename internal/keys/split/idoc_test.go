package split_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/dev/testwrap"
	"dedupledger/internal/keys/split"
)

func TestAPartOfAPacketEqualsTheIDocAlone(t *testing.T) {
	t.Parallel()
	wide := func(text string) string {
		encoded, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
		require.NoError(t, err)
		return encoded
	}
	for name, write := range map[string]func(...int) string{
		"XML":           testwrap.XMLIDocs,
		"XML in UTF-16": func(n ...int) string { return wide(testwrap.XMLIDocs(n...)) },
		"XML in Latin-1": func(n ...int) string {
			const markup = "<A b='>'/><!-- </IDOC> --><N>M\xFCller<![CDATA[</IDOC>]]></N><BELNR>"
			return `<?xml version="1.0" encoding="ISO-8859-1"?>` + strings.ReplaceAll(testwrap.XMLIDocs(n...), "<BELNR>", markup)
		},
		"lines":           func(n ...int) string { return testwrap.FlatIDocs("\n", n...) },
		"Windows lines":   func(n ...int) string { return "\uFEFF" + testwrap.FlatIDocs("\r\n", n...) },
		"lines in UTF-16": func(n ...int) string { return wide(testwrap.FlatIDocs("\r\n", n...)) },
		"fixed lengths":   func(n ...int) string { return testwrap.FlatIDocs("", n...) },
	} {
		packet := split.ReadAny([]byte(write(1, 2, 3)), false)
		require.Equal(t, 3, packet.Len(), name)
		for i := range 3 {
			require.Equal(t, write(i+1), string(packet.Part(i)), name)
		}
		require.Zero(t, split.ReadAny([]byte(write(1)), false).Len(), name)
		require.Zero(t, split.Read([]byte(write(1, 2)), false).Len(), name)
	}
}

func TestADamagedPacketGivesNoPart(t *testing.T) {
	t.Parallel()
	xml := testwrap.XMLIDocs(1, 2, 3)
	blocks := testwrap.FlatIDocs("", 1, 2)
	lines := strings.SplitAfter(testwrap.FlatIDocs("\n", 1, 2), "\n")
	for _, c := range []struct {
		name, packet string
		want         msgkey.Code
	}{
		{"cut-off XML", xml[:len(xml)-30], msgkey.XMLNotWellFormed},
		{"two roots", xml + xml, msgkey.XMLNotWellFormed},
		{"another element", strings.Replace(xml, "</IDOC>", "</IDOC><Note/>", 1), split.CodeMalformed},
		{"a cut-off record", blocks[:len(blocks)-5], msgkey.IDocTruncated},
		{"a restarted upload", lines[0] + lines[1][:70] + lines[2] + lines[3], msgkey.IDocTruncated},
		{"control records first", lines[0] + lines[2] + lines[1] + lines[3], msgkey.IDocTruncated},
		{"swapped records", lines[0] + lines[3] + lines[2] + lines[1], split.CodeMalformed},
	} {
		packet := split.ReadAny([]byte(c.packet), false)
		require.EqualValues(t, c.want, packet.Refused(), c.name)
		require.Zero(t, packet.Len(), c.name)
		require.Error(t, packet.Fault, c.name)
	}
}
