package integration

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/testwrap"
)

// The cases of TestRemedies for formats that are not built in.

func remediesOfPayments() []remedy {
	const account, other = "IT60X0542811101000000123456", "DE24999999990000009876"
	cbi := func(run int, iban string) string {
		return fmt.Sprintf(`<CBIPaymentRequest xmlns="urn:CBI:xsd:CBIPaymentRequest.00.04.01">
<GrpHdr><MsgId>RUN-%d</MsgId><CreDtTm>2026-11-02T09:00:00</CreDtTm>
<InitgPty><Id><OrgId><Othr><Id>CUC00001</Id><Issr>CBI</Issr></Othr></OrgId></Id></InitgPty></GrpHdr>
<PmtInf><PmtInfId>RUN-%[1]d</PmtInfId><CdtTrfTxInf><PmtId><EndToEndId>E%[1]d</EndToEndId></PmtId>
<CdtrAcct><Id><IBAN>%s</IBAN></Id></CdtrAcct></CdtTrfTxInf></PmtInf></CBIPaymentRequest>`, run, iban)
	}
	pacs := func(run int, iban string) string {
		return fmt.Sprintf(`<Document xmlns="urn:iso:std:iso:20022:tech:xsd:pacs.008.001.08"><FIToFICstmrCdtTrf>
<GrpHdr><MsgId>RUN-%d</MsgId><InstgAgt><FinInstnId><BICFI>BANKDEFF</BICFI></FinInstnId></InstgAgt></GrpHdr>
<CdtTrfTxInf><CdtrAcct><Id><IBAN>%s</IBAN></Id></CdtrAcct></CdtTrfTxInf></FIToFICstmrCdtTrf></Document>`, run, iban)
	}
	wrapped := func(run int, iban string) string {
		return "<conxml><MsgPain001>" + testwrap.Pain(run, iban) + "</MsgPain001></conxml>"
	}
	body := func(requests ...string) string {
		const start, end = "<CBIEnvelPaymentRequest>", "</CBIEnvelPaymentRequest>"
		return "<CBIBdyPaymentRequest>" + start + strings.Join(requests, end+start) + end + "</CBIBdyPaymentRequest>"
	}
	return []remedy{{
		says: "`cbi-payment`",
		declares: []string{
			`{name: cbi-body, root: CBIBdyPaymentRequest, class: money,
      issuer: /*/*/*/GrpHdr/InitgPty/Id/OrgId/Othr/Id, number: /*/*/*/GrpHdr/MsgId}`,
		},
		limit: []arrival{letThrough(cbi(1, account)), letThrough(cbi(1, other))},
		cured: []arrival{
			letThrough(cbi(2, account)),
			heldAsResend(strings.Replace(cbi(2, account), "T09", "T10", 1)),
			heldForReview(cbi(2, other)),
			heldForReview(cbi(3, account)), // the same payments under new IDs
			letThrough(cbi(4, other)),
			letThrough(body(cbi(5, account))),
			heldForReview(body(cbi(5, other))),
			deadLettered(body(cbi(6, account), cbi(7, account))),
		},
	}, {
		says: "a `money` type",
		declares: []string{
			`{name: pacs.008, root: Document, namespace: "urn:iso:std:iso:20022:tech:xsd:pacs.008", class: money,
      issuer: /*/*/GrpHdr/InstgAgt/FinInstnId/BICFI, number: /*/*/GrpHdr/MsgId}`,
			`{name: conxml, root: conxml, class: money, issuer: /*/*/*/*/GrpHdr/InitgPty/Nm, number: /*/*/*/*/GrpHdr/MsgId}`,
		},
		limit: []arrival{
			letThrough(pacs(1, account)), letThrough(pacs(1, other)),
			letThrough(wrapped(1, account)), letThrough(wrapped(1, other)),
		},
		cured: []arrival{
			letThrough(pacs(2, account)), heldForReview(pacs(2, other)),
			letThrough(wrapped(2, account)), heldForReview(wrapped(2, other)),
		},
	}}
}

func remediesOfKSeF() []remedy {
	invoice := func(number int) string { return testwrap.PolishInvoice(number, "PL61109010140000071219812874") }
	export := func(first, last int) string {
		var files, index []string
		for number := first; number <= last; number++ {
			files = append(files, fmt.Sprintf("K-%d.xml", number), invoice(number))
			index = append(index, fmt.Sprintf(`{"ksefNumber":"K-%d"}`, number))
		}
		const stored = 0
		return testwrap.NamedZIP(stored, append(files, "_metadata.json", `{"invoices":[`+strings.Join(index, ",")+`]}`)...)
	}
	return []remedy{{
		says:  "`ksef-index`",
		limit: []arrival{letThrough(invoice(1)), heldForReview(export(1, 1))},
		cured: []arrival{letThrough(invoice(2)), heldAsResend(export(2, 2)).delivering(1), letThrough(export(3, 3)).delivering(2)},
	}, {
		says:  "Export shorter ranges",
		limit: []arrival{deadLettered(export(1, 10_000))},
		cured: []arrival{letThrough(export(1, 2)).delivering(3), letThrough(export(3, 4)).delivering(3)},
	}}
}

func remediesOfLists() []remedy {
	const list = "item;stock\nA1;3\n"
	named := func(a arrival, token string) arrival { return a.with("dedup-file-name", "stock-"+token+".csv") }
	mailed := func(token string) string {
		return strings.Replace(testwrap.Mail(1, "", list), "billing@", "bounce-"+token+"@", 1)
	}
	return []remedy{{
		says: "`state` type",
		limit: []arrival{
			named(letThrough(list), "xkqz"),
			named(letThrough(list), "wmvr").then("release --always").as("RELEASED"),
			named(heldForReview(list), "ptny"),
			heldForReview(mailed("xkqz")),
		},
		cured: []arrival{named(letThrough(list), "hjsu"), named(letThrough(list), "glor"), letThrough(mailed("wmvr"))},
	}}
}

// declaredTypes returns the types that the page prints, and then those of the remedies.
func declaredTypes(t *testing.T, all []remedy) string {
	t.Helper()
	text, err := os.ReadFile(limitsPage)
	require.NoError(t, err)
	types := regexp.MustCompile("(?m)^document_types:\n(  .*\n)+").FindString(string(text))
	require.NotEmpty(t, types)
	for _, r := range all {
		for _, declaration := range r.declares {
			types += "  - " + declaration + "\n"
		}
	}
	return types
}
