package cli

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// BenchmarkTryFolder compares `dedup try` with sha256sum on 100,000 invoices of 2 KB. Half are
// EDIFACT and half UBL; 10 % are resends and 1 % changed.
func BenchmarkTryFolder(b *testing.B) {
	edi, err := os.ReadFile(sampleInbox + "/1-invoice.edi")
	require.NoError(b, err)
	ubl, err := os.ReadFile(sampleInbox + "/3-invoice.xml")
	require.NoError(b, err)
	templates := []string{
		strings.NewReplacer("88001", "@", "INV-41", "INV-@", "UNT+8", "UNT+113",
			"UNS", strings.Repeat("LIN+1++4000000000006:EN'\nQTY+47:12'\nMOA+203:34.00'\n", 35)+"UNS").Replace(string(edi)),
		strings.NewReplacer("RE-17", "RE-@",
			"</Invoice>", strings.Repeat("<cac:InvoiceLine><cbc:ID>1</cbc:ID><cbc:InvoicedQuantity>12</cbc:InvoicedQuantity></cac:InvoiceLine>\n", 8)+"</Invoice>").Replace(string(ubl)),
	}
	dir := b.TempDir()
	for i := range 100_000 {
		n, text := i, templates[i/100%2]
		if i%100 >= 89 {
			n -= 50
		}
		if i%100 == 99 {
			text = strings.Replace(text, "0.00", "1.00", 1)
		}
		require.NoError(b, os.WriteFile(fmt.Sprintf("%s/invoice-%d", dir, i), []byte(strings.ReplaceAll(text, "@", fmt.Sprint(n))), 0o600))
	}
	var hashing time.Duration
	for b.Loop() {
		var out strings.Builder
		require.Zero(b, execute(b.Context(), &program{args: []string{"try", dir}, stdout: &out, stderr: io.Discard}))
		b.StopTimer()
		require.Regexp(b, `89000 NEW, 10000 SEEN.* 1000 DRIFT`, out.String())
		began := time.Now()
		require.NoError(b, exec.Command("find", dir, "-type", "f", "-exec", "sha256sum", "{}", "+").Run())
		hashing += time.Since(began)
		b.StartTimer()
	}
	b.ReportMetric(float64(b.Elapsed())/float64(hashing), "x-sha256sum")
}
