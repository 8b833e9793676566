package cli

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestKeyWarnsIfTheHubMakesAnother(t *testing.T) {
	t.Parallel()
	const invoice = "../../../examples/inbox/1-invoice.edi"
	hub := call{environ: []string{"DEDUP_PRESET=hub"}}
	plain, warned := call{}.run(t, "key", invoice), hub.run(t, "key", invoice)
	require.Empty(t, plain.stderr)
	require.Equal(t, plain.stdout, warned.stdout)
	require.Contains(t, warned.stderr, "--scope")
}

func TestTrySaysHowToReadOtherFormats(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.Mkdir("inbox", 0o700))
	for name, text := range map[string]string{
		"a.xml": `<Document xmlns="urn:iso:std:iso:20022:tech:xsd:pain.001.001.03"><CstmrCdtTrfInitn>
			<GrpHdr><MsgId>7</MsgId><InitgPty><Nm>A</Nm></InitgPty></GrpHdr></CstmrCdtTrfInitn></Document>`,
		"b.eml": "From: a@example.com\r\nContent-Type: multipart/mixed; boundary=x\r\n\r\n--x\r\n\r\nHello\r\n--x\r\n\r\nInvoice\r\n--x--\r\n",
		"c.csv": "id,amount\n1,5\n",
		"d.eml": "From: a@example.com\nSubject: Invoice\n\nHello\n",
	} {
		require.NoError(t, os.WriteFile(filepath.Join("inbox", name), []byte(text), 0o600))
	}
	require.NoError(t, os.WriteFile("known.yaml", []byte("preset: hub\nformats: known"), 0o600))
	o := call{}.run(t, "try", "inbox", "-c", "known.yaml")
	require.Regexp(t, `b.eml.*attachments.*\n.*c.csv.*--id content.*\n.*d.eml.*attachments`, o.stdout, o.stderr)
	require.Regexp(t, `pain.001: .*a.xml`, o.stdout)
	require.Contains(t, o.stderr, "Windows")
	require.Regexp(t, `a.xml.*without --id`, call{}.run(t, "try", "inbox", "--id", "/id").stdout)
	require.Contains(t, call{}.run(t, "try", "inbox", "--kafka", "127.0.0.1:1", "--limit", "-1").stderr, "taken as a topic")
}
