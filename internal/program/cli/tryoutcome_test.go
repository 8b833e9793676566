package cli

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTryGivesEachFileItsOutcome(t *testing.T) {
	t.Parallel()
	var outcomes []string
	for _, d := range tryFiles(t, exitDone, folderOf(t, map[string]string{"a": interchange, "b": interchange, "c": "", "d.zip": "PK\x03\x04...."})).Documents {
		outcomes = append(outcomes, d.Outcome)
	}
	require.Equal(t, []string{"delivered", "resend", "unreadable", "unreadable"}, outcomes)
}

func TestABounceThatQuotesAHeaderIsNoCutOffMail(t *testing.T) {
	t.Parallel()
	const bounce = "MIME-Version: 1.0\nContent-Type: multipart/report; boundary=B\n\n" +
		"--B\nContent-Type: text/plain\n\nNot delivered.\n" +
		"--B\nContent-Type: message/delivery-status\n\nReporting-MTA: dns; b.example\n\nAction: failed\n" +
		"--B\nContent-Type: %s\n\nMessage-ID: <1@a.example>\n%s\n--B--\n"

	for _, partType := range []string{"text/rfc822-headers", "message/global-headers"} {
		for _, field := range []string{"Subject: Invoice", "Content-Type: text/plain", "Content-Type: multipart/mixed; boundary=C"} {
			for _, end := range []string{"\n", "\n\n"} {
				mail := fmt.Sprintf(bounce, partType, "MIME-Version: 1.0\n"+field+end)
				tried := tryFiles(t, exitDone, folderOf(t, map[string]string{"bounce.eml": mail}))
				require.Equal(t, "delivered", tried.Documents[0].Outcome, mail)
			}
		}
	}
}
