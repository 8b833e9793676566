package diff

import (
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/base/visible"
	"dedupledger/internal/keys/container"
)

const (
	oldIBAN, newIBAN = "DE89370400440532013000", "GB82WEST12345698765432"

	ubl = `<Invoice xmlns="urn:ubl" xmlns:cbc="urn:cbc" xmlns:cac="urn:cac"><cbc:ID>RE-1</cbc:ID><cbc:Note>Thank you</cbc:Note>` +
		`<cac:PaymentMeans><cac:PayeeFinancialAccount><cbc:ID>1234567</cbc:ID></cac:PayeeFinancialAccount></cac:PaymentMeans>` +
		`<cac:LegalMonetaryTotal><cbc:PayableAmount currencyID="EUR">1687.40</cbc:PayableAmount></cac:LegalMonetaryTotal>` +
		`<cac:InvoiceLine><cbc:ID>1</cbc:ID><cbc:InvoicedQuantity>5</cbc:InvoicedQuantity></cac:InvoiceLine>` +
		`<cac:InvoiceLine><cbc:ID>2</cbc:ID><cbc:InvoicedQuantity>8</cbc:InvoicedQuantity></cac:InvoiceLine></Invoice>`
	edifact = "UNB+UNOC:3+A+B+260101:0930+71'UNH+1+INVOIC:D:96A:UN'BGM+380+R1'NAD+SU+S1'FII+RB+1234567'NAD+PE+P1'" +
		"LIN+1++A1'QTY+47:5'LIN+2++B2'QTY+47:8'UNS+S'MOA+77:100'UNT+11+1'UNZ+1+71'"
	x12 = "ISA*00* *00* *ZZ*A*ZZ*B*261129*1402*U*00401*71*0*P*>~GS*RA*A*B*20261129*1402*71*X*004010~ST*820*0071~" +
		"BPR*C*100*C*ACH*CTX*01*111*DA*222***01*333*DA*444~REF*IA*V1~IT1*1*5*EA*9.50~TDS*4750~SE*6*0071~GE*1*71~IEA*1*71~"
	hl7 = "MSH|^~\\&|LAB|A|HIS|B|202611290930||ORU^R01|M71|P|2.5\rPID|1||4711~88||Doe^Jo\rOBR|1\rOBX|1|NM|GLU^Glucose||5.4|mmol/L\rOBX|2|NM|K^Potassium||4.1\r"
	doc = `{"id":"R1","lines":[{"sku":"A","qty":5},{"sku":"B","qty":8}],"payee":{"bankAccount":{"number":"123"}},"tags":[],"total":100.10}`
)

func edited(text string, pairs ...string) string { return strings.NewReplacer(pairs...).Replace(text) }

func listed(original, resent string) (all []string) {
	for _, c := range comparePayloads([]byte(original), []byte(resent)).Changes {
		all = append(all, strings.TrimSuffix(c.String()+" @ "+c.Where, " @ "))
	}
	return all
}

func TestChangedFields(t *testing.T) {
	t.Parallel()
	const bank = "Bank account changed: "
	for _, c := range []struct {
		original    string
		edits, want []string
	}{
		{ubl, []string{"1687", "1787"}, []string{"PayableAmount 1687.40 → 1787.40 @ LegalMonetaryTotal"}},
		{ubl, []string{"Thank you", "", ">8<", ">9<", "1687", "1787", "1234567", "7654321", "EUR", "USD"}, []string{
			bank + "PayeeFinancialAccount ID 1234567 → 7654321 @ PaymentMeans", "PayableAmount 1687.40 → 1787.40 @ LegalMonetaryTotal",
			"Note Thank you → (empty)", "PayableAmount currencyID EUR → USD @ LegalMonetaryTotal", "InvoicedQuantity 8 → 9 @ InvoiceLine 2",
		}},
		{ubl, []string{"<cbc:ID>2</cbc:ID>", "<cbc:ID>2</cbc:ID><cbc:InvoicedQuantity>7</cbc:InvoicedQuantity></cac:InvoiceLine><cac:InvoiceLine><cbc:ID>3</cbc:ID>"}, []string{
			"added InvoiceLine 2 ID 2", "added InvoicedQuantity 7 @ InvoiceLine 2", "InvoiceLine 3 ID 2 → 3",
		}},
		{ubl, []string{"Thank you", "Pay to gb82 west 1234 5698 7654 32 now"}, []string{bank + "Note Thank you → Pay to gb82 west 1234 5698 7654 32 now"}},
		{ubl, []string{"Thank you", "Order GB83WEST12345698765432"}, []string{"Note Thank you → Order GB83WEST12345698765432"}},
		{ubl, []string{"cbc", "b", "><", ">\n<", "Thank", "<![CDATA[Thank]]>"}, nil},
		{edifact, []string{"0930+71", "1330+72", "+1+71", "+1+72", "UNH+1", "UNH+9", "UNT+11+1", "UNT+11+9"}, nil},
		{edifact, []string{"UNB+", "UNA;*.? ~UNB*", "+", "*", ":", ";", "'", "~\n"}, nil},
		{edifact, []string{"0930", "1330", "47:8", "47:9", "77:100", "77:180", "1234567", "7654321"}, []string{
			bank + "Account number 1234567 → 7654321 @ FII+RB 2", "Total amount 100 → 180 @ MOA+77 1.2", "Quantity 8 → 9 @ Line 2 › QTY+47 1.2",
		}},
		{edifact, []string{"FII+RB+1234567'NAD+PE+P1'", "NAD+PE+P1'QVR+1'FII+RB+1234567'"}, []string{bank + "moved FII+RB", "added QVR 1 1"}},
		{edifact, []string{"0930+71", "0930+71++++++1"}, []string{"added Test indicator 1 @ UNB 11"}},
		{x12, []string{"71", "72", "1402", "1500"}, nil},
		{x12, []string{"9.50", "9.90", "444", "445", "V1", "V2", "*ACH", "*CHK"}, []string{
			bank + "Payee's account number 444 → 445 @ BPR15", "BPR04 ACH → CHK", "Reference V1 → V2 @ REF*IA REF02", "Price 9.50 → 9.90 @ Line 1 › IT104",
		}},
		{hl7, []string{"0930", "1330", "M71", "M72", "\r", "\r\n"}, nil},
		{hl7, []string{"4.1", "6.1", "~88", "~89", "|P|", "|T|"}, []string{
			"Test indicator P → T @ MSH-11", "Patient ID 88 → 89 @ PID-3 #2", "Result 4.1 → 6.1 @ Request 1 › Potassium › OBX-5",
		}},
		{doc, []string{`"sku":"A","qty":5`, `"qty":5, "sku":"\u0041"`}, nil},
		{doc, []string{`:8`, `:"8"`, "123", "124", "100.10", "100.1", "[]", `["x"]`}, []string{
			bank + "number 123 → 124 @ payee › bankAccount", "total 100.10 → 100.1", `qty 8 → "8" @ lines 2`, "added tags 1 x",
		}},
		{"<a><b>1</b>\n<c>", []string{"1", "2"}, []string{"Line 2 <b>1</b> → <b>2</b>"}},
		{`{"a":"x"}`, []string{"x", `\u001b[2J\u202e`}, []string{"a x → ⟨U+001B⟩[2J⟨U+202E⟩"}},
	} {
		resent := edited(c.original, c.edits...)
		require.Equal(t, c.want, listed(c.original, resent), resent)
		if c.want == nil {
			require.Regexp(t, "[Nn]o field has changed|only in white space", comparePayloads([]byte(c.original), []byte(resent)).Summary())
		}
	}
}

func TestBankAccountNames(t *testing.T) {
	t.Parallel()
	for name := range strings.FieldsSeq("IBAN iban payee_iban payeeIban ibanCode IBANID BICID BICFI bank_name accountNumber routing_number sort-code " +
		"PayeePartyCreditorFinancialAccount CdtrAcct NrRB RachunekBankowy E1EDK28 CAB") {
		require.True(t, (&node{name: name}).isBank(), name)
	}
	for name := range strings.FieldsSeq("cubic CubicMeters Taliban AccountingCost AccountingSupplierParty embankment Cabin CustomerAssignedAccountID") {
		require.False(t, (&node{name: name}).isBank(), name)
	}
}

func TestAttachmentIsNoBankAccount(t *testing.T) {
	t.Parallel()
	attachment := make([]byte, 700_000)
	_, _ = rand.NewChaCha8([32]byte{}).Read(attachment)
	require.Empty(t, ibans(base64.StdEncoding.EncodeToString(attachment)))
}

func TestWrappedDocumentIsComparedWithItsBareCopy(t *testing.T) {
	t.Parallel()
	const soap = `<s:Envelope xmlns:s="http://www.w3.org/2003/05/soap-envelope"><s:Header><MessageId>ID</MessageId></s:Header><s:Body>%s</s:Body></s:Envelope>`
	sbd := func(document string) string {
		return `<?xml version="1.0"?><StandardBusinessDocument><StandardBusinessDocumentHeader><InstanceIdentifier>ID</InstanceIdentifier></StandardBusinessDocumentHeader>` +
			document + `</StandardBusinessDocument>`
	}
	encode := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
	for name, wrap := range map[string]func(string) string{
		"SBDH": sbd,
		"SOAP": func(d string) string { return fmt.Sprintf(soap, sbd(d)) },
		"BinaryContent": func(d string) string {
			return sbd(`<BinaryContent mimeType="application/xml">` + encode(d) + `</BinaryContent>`)
		},
		"AS4": func(d string) string {
			return "--b\r\n\r\n" + fmt.Sprintf(soap, "") + "\r\n--b\r\nContent-Type: application/gzip\r\n\r\n" + string(gzipped(t, sbd(d))) + "\r\n--b--\r\n"
		},
		"S/MIME": func(d string) string {
			return "Message-Id: >ID<\r\nContent-Type: multipart/signed;\r\n boundary=b\r\n\r\npreamble\r\n--b\r\nContent-Transfer-Encoding: base64\r\n\r\n" + encode(d) +
				"\r\n--b\r\nContent-Type: application/pkcs7-signature\r\n\r\nAAAA\r\n--b--\r\n"
		},
	} {
		changed := edited(wrap(edited(ubl, "1687", "1787")), ">ID<", ">other<")
		want := []string{"PayableAmount 1687.40 → 1787.40 @ LegalMonetaryTotal"}
		require.Equal(t, want, listed(ubl, changed), name)
		require.Equal(t, want, listed(wrap(ubl), changed), name)
		require.Len(t, comparePayloads([]byte(ubl), []byte(changed)).Rows, 1+3+1+3+1, name)
		require.Contains(t, comparePayloads([]byte(wrap(ubl)), []byte(ubl)).Summary(), "only the envelope", name)
	}
	require.Equal(t, []string{"added Attachment <Extra>1</Extra>"}, listed(ubl, sbd(ubl+"<Extra>1</Extra>")), "what travels beside the document is content")
}

func TestChangedPagesOfAPDFAreListed(t *testing.T) {
	t.Parallel()
	first, second := opened([]byte(ubl)), opened([]byte(ubl))
	first.pdf, second.pdf = supplementsIn(&container.Item{Pages: []byte{1}}), supplementsIn(&container.Item{Pages: []byte{2}, Attachments: []byte{3}})
	require.Regexp(t, `^PDF pages checksum \w+ → checksum \w+ \(and 1 more`, Compare(first, second).Summary())
}

func TestOtherFormatComparesOnlyIBANs(t *testing.T) {
	t.Parallel()
	original := edited(ubl, "1234567", oldIBAN)
	cii := func(iban string) string {
		return "<CrossIndustryInvoice><IBANID>" + iban + "</IBANID></CrossIndustryInvoice>"
	}
	require.Equal(t, []string{"Bank account changed: IBAN " + oldIBAN + " → " + newIBAN}, listed(original, cii(newIBAN)))
	require.Contains(t, comparePayloads([]byte(original), []byte(cii(oldIBAN))).Summary(), "different formats, Invoice and CrossIndustryInvoice")
}

func TestThousandsOfChangesGiveABoundedList(t *testing.T) {
	t.Parallel()
	invoice := func(quantity int, account string) []byte {
		text := []byte("UNB+A'UNH+1+INVOIC'")
		for i := range 5000 {
			text = fmt.Appendf(text, "LIN+%d++A%d'QTY+47:%d'", i+1, i, quantity)
		}
		return append(text, "UNS+S'FII+RB+"+account+"'"...)
	}
	r := comparePayloads(invoice(1, "7"), invoice(2, "8"))
	require.Len(t, r.Changes, maxChanges)
	require.Equal(t, "Bank account changed: Account number 7 → 8 (and 5000 more changes)", r.Summary())

	r = comparePayloads([]byte("[1]"), []byte("["+strings.Repeat("1,", maxNodes)+"1]"))
	require.True(t, r.Incomplete)
	require.Contains(t, r.Summary(), "too many fields")
}

// A reviewer relies on this: whatever is done to the segments, the list is empty only if they are equal.
func TestListHidesNoChange(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(3, 4))
	segment := func() string {
		return fmt.Sprintf([]string{"LIN+%d'", "QTY+%d'", "QTY+47:%d'", "FII+RB+%d'", "UNS+%d'"}[rng.IntN(5)], rng.IntN(3))
	}
	for range 1000 {
		var a []string
		for range 12 {
			a = append(a, segment())
		}
		b := slices.Clone(a)
		i, j := rng.IntN(len(b)), rng.IntN(len(b))
		switch rng.IntN(4) {
		case 0:
			b[i] = segment()
		case 1:
			b[i], b[j] = b[j], b[i]
		case 2:
			b = slices.Delete(b, i, i+1)
		default:
			b = slices.Insert(b, i, segment())
		}
		changes := listed("UNB+A'"+strings.Join(a, ""), "UNB+A'"+strings.Join(b, ""))
		require.Equal(t, slices.Equal(a, b), len(changes) == 0, "%v\n%v", a, b)
		accounts := func(all []string) []string {
			return slices.Sorted(slices.Values(slices.DeleteFunc(all, func(s string) bool { return s[:3] != "FII" })))
		}
		if !slices.Equal(accounts(a), accounts(b)) {
			require.Contains(t, changes[0], "Bank account changed")
		}
	}
}

func FuzzCompare(f *testing.F) {
	for _, text := range []string{ubl, edifact, x12, hl7, doc, "[[1],{}]", `{"":{"":1}}`, "--b\n\n<a/>\n--b--"} {
		f.Add(text, edited(text, "1", "2"))
	}
	f.Fuzz(func(t *testing.T, original, resent string) {
		r := comparePayloads([]byte(original), []byte(resent))
		require.NotEmpty(t, r.Summary())
		opened(Complete([]byte(resent))).Covers(opened([]byte(original)))
		for _, c := range r.Changes {
			require.Equal(t, c.String()+c.Where, visible.Text(c.String()+c.Where))
		}
	})
}

func TestAnEbInterfaceInvoiceAndItsUBLHaveOneAccount(t *testing.T) {
	t.Parallel()
	ebInterface := "<Invoice><Biller/><PaymentMethod><BeneficiaryAccount><IBAN>" + oldIBAN + "</IBAN></BeneficiaryAccount></PaymentMethod></Invoice>"
	ubl := "<Invoice><PaymentMeans><PayeeFinancialAccount><ID>" + oldIBAN + "</ID></PayeeFinancialAccount></PaymentMeans></Invoice>"

	result := comparePayloads([]byte(ebInterface), []byte(ubl))
	require.Equal(t, client.BankUnchecked, result.Bank)
	require.Empty(t, result.Changes)
}
