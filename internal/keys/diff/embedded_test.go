package diff

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func attachment(size int, lineBreak string) (encoded, described string) {
	file := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(file)
	var text []byte
	for line := range slices.Chunk(file, 57) {
		text = append(base64.StdEncoding.AppendEncode(text, line), lineBreak...)
	}
	return string(text), fmt.Sprintf("%d bytes, SHA-256 %x", size, sha256.Sum256(file))
}

func TestEmbeddedFileHidesNoAccount(t *testing.T) {
	t.Parallel()
	const inXML = `<Invoice><Object filename="a.pdf">#</Object><IBAN>@</IBAN></Invoice>`
	for _, c := range [][2]string{
		{inXML, ""},
		{inXML, "\r\n    "},
		{inXML, "&#13;\n"},
		{edited(inXML, "#", "<![CDATA[\n#]]>"), "\n"},
		{`{"file":"data:application/pdf;base64,#","iban":"@"}`, `\r\n`},
		{hl7 + "OBX|3|ED|||^AP^PDF^Base64^#\rNTE|1||@\r", ""},
		{"--b\r\n\r\nPay to @\r\n--b\r\nContent-Transfer-Encoding: base64\r\n\r\n#--b--\r\n", "\r\n"},
	} {
		file, _ := attachment(800_000, c[1])
		changes := listed(edited(c[0], "#", file, "@", oldIBAN), edited(c[0], "#", file, "@", newIBAN))
		require.Len(t, changes, 1, c)
		require.Regexp(t, "^Bank account changed.*"+newIBAN, changes[0])
	}
}

func TestEmbeddedFilesAreComparedByChecksum(t *testing.T) {
	t.Parallel()
	invoice := func(file string) string { return `<Invoice><Object filename="a.pdf">` + file + `</Object></Invoice>` }
	first, before := attachment(9000, "")
	second, after := attachment(9001, "")
	wrapped, _ := attachment(9000, "\n")
	require.Regexp(t, "a.pdf.*"+before+".* → .*"+after, listed(invoice(first), invoice(second))[0])
	require.Empty(t, listed(invoice(first), invoice(wrapped)))
	require.Equal(t, []string{"Object filename a.pdf → b.pdf"}, listed(invoice(first), edited(invoice(first), "a.pdf", "b.pdf")))
	for _, text := range []string{strings.Repeat("word ", 500), first + " "} {
		require.Contains(t, listed(invoice(text+oldIBAN), invoice(text+newIBAN))[0], "Bank account changed")
	}
}
