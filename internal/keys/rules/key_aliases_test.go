package rules

import (
	"encoding/base64"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/topics"
)

func TestAnEnclosedDocumentGivesAliases(t *testing.T) {
	t.Parallel()
	const (
		bare          = "UNB+UNOC:3+A+B+261102:0930+1'UNH+1+INVOIC:D:96A:UN'BGM+380+42+9'UNT+3+1'UNZ+1+1'"
		key, document = "edifact:A/B/1", "document:A/B/INVOIC:380/42//9"
		entity        = "Content-Type: application/edifact\r\n\r\n" + bare // as a .p7m holds it
		signed        = "Content-Type: multipart/signed; boundary=B\r\n\r\n--B\r\n" + entity + "\r\n--B\r\nContent-Type: application/pkcs7-signature\r\n\r\nMIIB\r\n--B--\r\n"
	)
	peppol := `<StandardBusinessDocument xmlns="http://www.unece.org/cefact/namespaces/StandardBusinessDocumentHeader"><StandardBusinessDocumentHeader>` +
		`<Sender><Identifier>A</Identifier></Sender><DocumentIdentification><InstanceIdentifier>i-1</InstanceIdentifier></DocumentIdentification>` +
		`</StandardBusinessDocumentHeader><BinaryContent xmlns="http://peppol.eu/xsd/ticc/envelope/1.0">` +
		base64.StdEncoding.EncodeToString([]byte(bare)) + `</BinaryContent></StandardBusinessDocument>`
	set := newSet(t, true,
		"match=a:as2-document aliases=[document]", "match=a:as2-full aliases=[rest document]", "match=a:transport extractors=[as2 auto]",
		"match=a:as2-dated key=edifact:* with_date=true", "match=a:as2-short key=edifact:* window=1d").At(3)
	headers := toldBy(map[string]string{"message-id": "<1@a>", "as2-from": "A", "idempotency-key": "r", "x-client-id": "c"})
	for _, c := range []struct{ flow, value, want string }{
		{"as2", entity, "as2:A/1@a " + key},
		{"as2", signed, "as2:A/1@a " + key},
		{"as2", strings.Replace(signed, "application/pkcs7-signature", "text/csv", 1), "as2:A/1@a"},
		{"as2", "Content-Type: text/csv\r\n\r\na;1", "as2:A/1@a"},
		{"as2-document", signed, "as2:A/1@a " + key + " " + document},
		{"as2-full", signed, "as2:A/1@a rest:c/r " + key},
		{"as2-dated", signed, "as2:A/1@a " + key + "/261102"},
		{"as2-short", signed, "as2:A/1@a"},
		{"transport", signed, "as2:A/1@a"},
		{"peppol", peppol, "sbdh:A/i-1 " + key},
	} {
		keyed := set.key(topics.Scope{Tenant: "a", Flow: c.flow}, []byte(c.value), headers)
		require.Equal(t, c.want, strings.Join(append([]string{keyed.Key.Key}, keyed.Aliases...), " "), c.flow)
	}
}
