package rules

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/testwrap"
	"dedupledger/internal/keys/container"
	"dedupledger/topics"
)

func TestTheKeysPassSaysWhatAFileIs(t *testing.T) {
	t.Parallel()
	const (
		edifact = "UNB+UNOC:3+A:14+B+261201:0815+7'UNH+1+INVOIC:D:96A:UN'BGM+380+R1+9'UNT+3+1'UNZ+1+7'"
		bill    = "<Bill><From>A</From><No>1/2</No></Bill>"
	)
	cii, ubl := testwrap.Invoice(1, "A"), frozenText(t, "timed UBL")
	mailed := func(parameter, file string) string {
		return strings.Replace(testwrap.Mail(1, "Attached.", file), "attachment", "attachment; "+parameter, 1)
	}

	keyer := NewKeyer(hubWithBills(t))
	for _, c := range []struct{ file, want string }{
		{edifact, "edifact INVOIC A:14 R1 []"},
		{strings.Replace(edifact, "INVOIC", "ORDCHG", 1), "edifact ORDCHG A:14 R1 []"},
		{strings.Replace(edifact, "INVOIC", "INVRPT", 1), "edifact INVRPT A:14  []"},
		{testwrap.XMLIDocs(1), "idoc ORDERS :ALPHA  []"},
		{testwrap.SBDH(1, ubl), "ubl Invoice ep:0088:1 7 [sbdh]"},
		{testwrap.AS4(1, testwrap.SBDH(1, ubl)), "ubl Invoice ep:0088:1 7 [mime gzip sbdh]"},
		{testwrap.Gzip(1, testwrap.SBDH(1, testwrap.FacturX(1, cii))), "cii Invoice vat:DE111111125 R1 [gzip sbdh pdf]"},
		{testwrap.ZIP(1, cii, ubl), "    [zip]"},
		{mailed("filename=a b.zip", testwrap.ZIP(1, bill, "terms")), "xml bill A 1%2F2 [mime zip] a b.zip"},
		{mailed(`filename="=?iso-8859-2?Q?=B3.csv?="`, "a;b"), "text    [mime] ł.csv"},
		{mailed(`filename*=utf-8''%C5%82.png`, "\x89PNG\r\n"), "image    [mime] ł.png"},
	} {
		f := keyer.Key(topics.Scope{Tenant: "acme", Flow: "sftp"}, []byte(c.file), nil).Facts
		attachment, _, _ := strings.Cut(f.Member, "/")
		require.Equal(t, c.want, strings.TrimRight(fmt.Sprintln(f.Format, f.Type, f.Partner, f.Number, f.Wrappers, attachment), " \n"))
		require.Contains(t, append(FormatNames(), ""), f.Format)
		require.Subset(t, container.WrapperNames(), f.Wrappers)
	}
}
