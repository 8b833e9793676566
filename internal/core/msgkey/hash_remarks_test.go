package msgkey_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
)

const (
	usualX12 = "ISA*00*          *00*          *ZZ*A              *ZZ*B              *261102*0930*U*00401*000004711*0*P*>~" +
		"GS*IN*A*B*20261102*0930*88*X*004010~ST*810*0001~BIG*20261102*42~SE*3*0001~ST*810*0002~BIG*20261102*43~SE*3*0002~GE*2*88~IEA*1*000004711~"
	twoMessages = "UNB+UNOA:3+A+B+261102:0930+7'UNH+1+INVOIC:D:96A:UN'BGM+380+1'UNT+3+1'UNH+2+INVOIC:D:96A:UN'BGM+380+2'MOA+77:5'UNT+4+2'UNZ+2+7'"
	hl7Batch    = "FHS|^~\\&|LAB\rBHS|^~\\&|LAB||HUB||202611020930\rMSH|^~\\&|LAB||HUB||20261102093000.5+0100||ORU^R01|17|P|2.5\rPID|1\rBTS|1\rFTS|1\r"

	peppolDocument = `<Invoice xmlns="urn:i" xmlns:a="urn:oasis:names:specification:ubl:schema:xsd:CommonAggregateComponents-2" ` +
		`xmlns:b="urn:oasis:names:specification:ubl:schema:xsd:CommonBasicComponents-2"><b:CustomizationID>urn:c</b:CustomizationID>` +
		`<b:ProfileID>urn:p</b:ProfileID><b:InvoiceTypeCode>380</b:InvoiceTypeCode>` +
		`<a:AccountingSupplierParty><a:Party><b:EndpointID schemeID="0088">1</b:EndpointID></a:Party></a:AccountingSupplierParty>` +
		`<a:AccountingCustomerParty><a:Party><b:EndpointID schemeID="9930">DE2</b:EndpointID></a:Party></a:AccountingCustomerParty></Invoice>`
	peppolMessage = `<StandardBusinessDocument xmlns="http://www.unece.org/cefact/namespaces/StandardBusinessDocumentHeader"><StandardBusinessDocumentHeader>
<HeaderVersion>1.0</HeaderVersion><Sender><Identifier Authority="iso6523-actorid-upis">0088:1</Identifier></Sender>
<Receiver><Identifier Authority="iso6523-actorid-upis">9930:de2</Identifier></Receiver>
<DocumentIdentification><Standard>urn:i</Standard><TypeVersion>2.1</TypeVersion><InstanceIdentifier>i-1</InstanceIdentifier><Type>Invoice</Type>
<CreationDateAndTime>2026-11-02T09:30:00Z</CreationDateAndTime></DocumentIdentification><BusinessScope>
<Scope><Type>DOCUMENTID</Type><InstanceIdentifier>urn:i::Invoice##urn:c::2.1</InstanceIdentifier><Identifier>busdox-docid-qns</Identifier></Scope>
<Scope><Type>PROCESSID</Type><InstanceIdentifier>urn:p</InstanceIdentifier><Identifier>cenbii-procid-ubl</Identifier></Scope>
<Scope><Type>COUNTRY_C1</Type><InstanceIdentifier>DE</InstanceIdentifier></Scope>
</BusinessScope></StandardBusinessDocumentHeader>` + peppolDocument + `</StandardBusinessDocument>`
)

// TestRepairOfAnEnvelopeChangesTheBodyHash turns each sound sample into what a translator
// would reject or misroute.
func TestRepairOfAnEnvelopeChangesTheBodyHash(t *testing.T) {
	t.Parallel()
	for sound, faults := range map[string][][]string{
		plainOf(bodyEDIFACT): {
			{"UNT+6", "UNT+8"},
			{"UNT+6", "UNT+"},
			{"UNT+6+1", "UNT+6+2"},
			{"UNE+1", "UNE+2"},
			{"UNE+1+5", "UNE+1+6"},
			{"UNE+1+5'", ""},
			{"UNZ+1", "UNZ+2"},
			{"UNZ+1+77001", "UNZ+1+1"},
			{"UNZ+1+77001'", ""},
			{"UNZ+1+77001'", "UNZ+1+77001"},
			{"UNOC:3", "UNOC:4"},
			{"UNOC:3", "UNOC"},
			{"UNOC", "ANSI"},
			{"261102:0930+77", "20261102:0930+77"},
			{"261102:0930+77", "261302:0930+77"},
			{"0930+5", "930+5"},
			{"77001'UNG", "77001+secret'UNG"},
			{"77001'UNG", "77001++ORDERS'UNG"},
			{"77001'UNG", "77001++++X'UNG"},
			{"77001'UNG", "77001+++++EANCOM'UNG"},
			{"UNG+INVOIC", "UNG+ORDERS"},
			{"INVOIC+A+B", "INVOIC+A+B:ZZ"},
			{"UN+D:96A'", "UN+D:01B'"},
			{"UN+D:96A'", "EN+D:96A'"},
			{"UN+D:96A'", "UN+D:96A+secret'"},
		},
		twoMessages: {{"UNZ+2", "UNZ+1"}, {"UNH+2", "UNH+1", "UNT+4+2", "UNT+4+1"}, {"UNT+3", "UNT+4", "UNT+4", "UNT+3"}, {"UNH+1", "UNH+", "UNT+3+1", "UNT+3"}},
		edited(twoMessages, "UNOA", "UNOB", "380+1", "380+a"): {{"UNOB", "UNOA"}},
		usualX12: {
			{"SE*3*0001", "SE*8*0001"},
			{"SE*3*0002", "SE*3*0001"},
			{"0002", "0001"},
			{"*0002", "*2"},
			{"GE*2", "GE*1"},
			{"GE*2*88", "GE*2*89"},
			{"GE*2*88~", ""},
			{"*88", "*A8"},
			{"IEA*1", "IEA*2"},
			{"IEA*1*000004711", "IEA*1*000000088"},
			{"IEA*1*000004711~", ""},
			{"IEA*1*000004711~", "IEA*1*000004711"},
			{"004010", "005010"},
			{"004010", "004010VICS"},
			{"*00401*", "*00400*"},
			{"*U*00401", "*^*00501", "004010", "005010"},
			{"*U*", "*^*"},
			{"GS*IN", "GS*PO"},
			{"*X*", "*T*"},
			{"B*20261102", "B*261102"},
			{"*261102*0930", "*261102*2930"},
			{"*0*P", "*9*P"},
			{"*00*          *ZZ", "*01*secret    *ZZ"},
			{"A              ", "A"},
		},
		plainOf(bodyX12): {{"X*005010", "X*005010X222"}},
		plainOf(bodyTradacoms): {
			{"MTR=4", "MTR=5"},
			{"END=2", "END=1"},
			{"END=2'", ""},
			{"MHD=2", "MHD=3"},
			{"RSG=17", "RSG=18"},
			{"RSG=17+502", "RSG=17+503"},
			{"ANA:1", "ANA:2"},
			{"261102:", "2611:"},
			{"17++", "17+secret+"},
		},
		hl7Batch: {
			{"BTS|1", "BTS|2"},
			{"FTS|1", "FTS|2"},
			{"BTS|1\r", ""},
			{"HUB||202611020930\r", "ERP||202611020930\r"},
			{"FHS|^~\\&|LAB", "FHS|^~\\&|ERP"},
			{"202611020930\r", "202611020930|secret\r"},
			{"20261102093000.5+0100", "2026-11-02"},
			{"20261102093000.5+0100", ""},
			{"|17|", "||"},
		},
		plainOf(bodySamples()["VDA"]): {{"00016", "00015"}, {"00017261102", "00017263102"}},
		peppolMessage: {
			{"9930:de2", "9930:de3"},
			{">0088:1<", ">0088:3<"},
			{">0088:1<", ">9930:de2<", "9930:de2", "0088:1"},
			{"9930:de2", ""},
			{"iso6523-actorid-upis", "GLN"},
			{">urn:i<", ">urn:o<"},
			{">2.1<", ">2.0<"},
			{">Invoice<", ">Order<"},
			{"##urn:c", "##urn:d"},
			{"Identifier>urn:p", "Identifier>urn:q"},
			{"busdox-docid-qns", "busdox"},
			{"2026-11-02T09:30:00Z", "02.11.2026"},
			{">1.0<", ">2.0<"},
			{"COUNTRY_C1", "BRANCH"},
			{">i-1<", "><"},
			{">DE<", "><"},
			{"</BusinessScope>", "<Scope><Type>MLS_TO</Type></Scope></BusinessScope>"},
			{"<Standard>urn:i</Standard>", ""},
		},
		"Content-Type: text/csv; charset=iso-8859-2\r\n\r\n\xA3": {{"8859-2", "8859-1"}},
	} {
		for _, fault := range faults {
			faulty := edited(sound, fault...)
			require.NotEqual(t, canonicalOf(t, "body", sound), canonicalOf(t, "body", faulty), faulty)
		}
	}
}

func TestBodyOmitsWhatIsRightOrDoesNotMatter(t *testing.T) {
	t.Parallel()
	miscounted := edited(bodyEDIFACT, "UNT+6", "UNT+8")
	selfBilled := edited(peppolMessage, ">380<", ">389<", ">0088:1<", ">9930:de2<", "9930:de2", "0088:1")
	for name, c := range map[string][2]string{
		"a resend with the same fault": {plainOf(miscounted), restamped(miscounted, 1)},
		"priority, acknowledgement":    {twoMessages, edited(twoMessages, "0930+7'", "0930+7+++A+1'")},
		"syntax version 4":             {twoMessages, edited(twoMessages, "UNOA:3", "UNOA:4", "261102", "20261102")},
		"padded counts":                {twoMessages, edited(twoMessages, "UNT+3", "UNT+0003", "UNZ+2", "UNZ+02")},
		"ISA14, GS05 with seconds":     {usualX12, edited(usualX12, "*0*P", "*1*P", "0930*88", "093015*88")},
		"a batch":                      {hl7Batch, hl7Batch[strings.Index(hl7Batch, "MSH"):strings.Index(hl7Batch, "BTS")]},
		"Peppol's envelope":            {peppolDocument, peppolMessage},
		"Peppol's envelope in SOAP":    {peppolDocument, plainOf(inSOAP(peppolMessage))},
		"self-billing":                 {edited(peppolDocument, ">380<", ">389<"), selfBilled},
	} {
		require.Equal(t, canonicalOf(t, "body", c[0]), canonicalOf(t, "body", c[1]), name)
	}
}

// TestSoundEnvelopesKeepTheirHashes has the hashes of release 0.3.0.
func TestSoundEnvelopesKeepTheirHashes(t *testing.T) {
	t.Parallel()
	var sums []string
	for _, value := range []string{usualX12, twoMessages, hl7Batch, peppolMessage} {
		sum := canonicalOf(t, "body", value)
		sums = append(sums, fmt.Sprintf("%x", sum[:4]))
	}
	require.Equal(t, []string{"04c00f87", "77afe913", "a0792ec7", "be6a5f0a"}, sums)
}

func TestARevisedHashSaysSo(t *testing.T) {
	t.Parallel()
	body, err := msgkey.NewMode(msgkey.HashBody)
	require.NoError(t, err)
	for count, want := range map[int]bool{3: false, 8: true} {
		m := &msgkey.Message{Value: fmt.Appendf(nil, "UNB+UNOC:3+A+B+261102:0930+1'UNH+1+INVOIC:D:96A:UN'BGM+380+42'UNT+%d+1'UNZ+1+1'", count)}
		_, ok := body.Canonical(m)
		require.True(t, ok)
		require.Equal(t, want, m.HashRevised())
	}
}
