package explain

import (
	"bytes"
	"cmp"
	"encoding/xml"
	"io"
	"strings"

	"dedupledger/internal/core/edi"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/core/review"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/feed"
	"dedupledger/topics"
)

// Limits of what Sender reads, in bytes.
const (
	maxWhole     = 1 << 20
	maxXMLHead   = 64 << 10
	maxFirstLine = 1 << 10
	maxSender    = 100
)

// Sender names the sender of a record that has no key, as a key's field would. It reads what a
// truncated or incomplete file still shows, and then the transport's headers. "" is unknown.
func Sender(value []byte, header Headers) string {
	m := &msgkey.Message{Value: value, Header: header}
	if len(value) <= maxWhole {
		chain, _ := msgkey.Options{Version: container.Since, Lenient: true}.NewChain(msgkey.Auto) // these options are valid
		if found, code := container.Extract(chain, []string{msgkey.Auto}, m); code == "" && review.Sender(found.Key) != "" {
			return review.Sender(found.Key)
		}
		if msgkey.Sniff(m.Value) != msgkey.FormatXML { // an SBDH names a sender itself
			m.Value = container.Reader{}.Main(m.Value, header) // only built-in formats are read below
		}
	}
	head := bytes.TrimLeft(m.Value[:min(len(m.Value), maxXMLHead)], "\ufeff \t\r\n")
	field := interchangeSender(string(head[:min(len(head), maxFirstLine)]))
	if bytes.HasPrefix(head, []byte("<")) {
		field = xmlSender(head)
	}
	if named, given := header(topics.HeaderSender, 0); given && len(named) > 0 && field == nil {
		return "" // ledger.Document.Sender has it
	}
	for _, name := range []string{msgkey.HeaderAS2From, msgkey.HeaderSFTPAccount, msgkey.HeaderClientID} {
		if text, given := header(name, 0); given && field == nil {
			field = msgkey.Field{strings.Trim(string(text), `" `)}
		}
	}
	if field == nil {
		return feed.MailSender(value)
	}
	if sender := strings.TrimPrefix(msgkey.Encode("", field), ":"); len(sender) <= maxSender && !strings.Contains(sender, "~") {
		return sender
	}
	return ""
}

// interchangeSender requires a later element, which shows that the sender is not cut.
func interchangeSender(head string) msgkey.Field {
	for s := range edi.Segments(head) {
		switch tag := s.Element(0); {
		case tag == "UNB" && s.Element(2) != "" && s.Element(3) != "":
			return s.Components(2)
		case tag == "ISA" && s.Element(6) != "":
			return msgkey.Field{s.Element(5), s.Element(6)}
		case tag == "MSH" && s.Element(3)+s.Element(4) != "" && s.Element(5)+s.Element(7)+s.Element(9) != "":
			return msgkey.Field{cmp.Or(s.Element(3), s.Component(3, 2)), cmp.Or(s.Element(4), s.Component(4, 2))}
		}
	}
	return nil
}

// xmlSender prefers the seller of UBL, CII or FatturaPA to the sender of a Standard Business Document.
func xmlSender(head []byte) (sender msgkey.Field) {
	const maxDepth = 30
	d := xml.NewDecoder(bytes.NewReader(head))
	d.Strict, d.CharsetReader = false, func(_ string, r io.Reader) (io.Reader, error) { return r, nil }
	var path, text, scheme, country string
	for strings.Count(path, "/") < maxDepth {
		token, err := d.RawToken()
		if err != nil {
			break
		}
		switch t := token.(type) {
		case xml.StartElement:
			path, text, scheme = path+"/"+t.Name.Local, "", attribute(t, "schemeID")
		case xml.CharData:
			text += string(t)
		case xml.EndElement:
			is := func(end string) bool { return strings.HasSuffix(path, end) }
			switch text = strings.TrimSpace(text); {
			case text == "":
			case is("/AccountingSupplierParty/Party/PartyTaxScheme/CompanyID"), is("/SellerTradeParty/SpecifiedTaxRegistration/ID") && scheme == "VA":
				return msgkey.Field{"vat", strings.ToUpper(strings.NewReplacer(" ", "", ".", "", "-", "").Replace(text))}
			case is("/CedentePrestatore/DatiAnagrafici/IdFiscaleIVA/IdPaese"):
				country = text
			case is("/CedentePrestatore/DatiAnagrafici/IdFiscaleIVA/IdCodice"):
				return msgkey.Field{country, text}
			case is("/AccountingSupplierParty/Party/EndpointID"):
				sender = msgkey.Field{"ep", scheme, text}
			case is("/StandardBusinessDocumentHeader/Sender/Identifier"):
				sender = msgkey.Field{text}
			}
			path, text = path[:max(strings.LastIndexByte(path, '/'), 0)], ""
		}
	}
	return sender
}

func attribute(e xml.StartElement, name string) string {
	for _, a := range e.Attr {
		if a.Name.Local == name {
			return a.Value
		}
	}
	return ""
}
