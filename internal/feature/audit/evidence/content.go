package evidence

import (
	"cmp"
	"encoding/xml"
	"io"
	"slices"
	"strings"

	"dedupledger/internal/core/edi"
	"dedupledger/internal/keys/diff"
)

const (
	maxValues     = 10  // of one fact; an interchange may hold many documents
	maxValueRunes = 120 // of one value
	maxDepth      = 100
)

// values collects the distinct values of each fact.
type values map[string][]string

func (v values) add(name, text string) {
	value := []rune(strings.Join(strings.Fields(text), " "))
	if len(value) > maxValueRunes {
		value = append(value[:maxValueRunes], '…')
	}
	if len(value) > 0 && len(v[name]) <= maxValues && !slices.Contains(v[name], string(value)) {
		v[name] = append(v[name], string(value))
	}
}

// contentFacts reads the number, date and parties of common invoices and orders.
func contentFacts(document *diff.Document) (facts []fact) {
	found := values{}
	text, ok := document.Text()
	switch head := strings.TrimSpace(text); {
	case !ok:
	case strings.HasPrefix(head, "<"):
		found.readXML(head)
	default:
		found.readEDI(head)
	}
	for _, name := range []string{documentNumber, documentDate, seller, buyer} {
		if all := found[name]; len(all) > maxValues {
			facts = append(facts, fact{name, strings.Join(all[:maxValues], "; ") + " and others"})
		} else if len(all) > 0 {
			facts = append(facts, fact{name, strings.Join(all, "; ")})
		}
	}
	return facts
}

// xmlPaths maps the ends of paths in UBL, CII, FatturaPA and KSeF to facts.
func xmlPaths() map[string]string {
	paths := map[string]string{
		"/ExchangedDocument/ID": documentNumber, "/DatiGeneraliDocumento/Numero": documentNumber, "/Fa/P_2": documentNumber,
		"/DatiGeneraliDocumento/Data": documentDate, "/Fa/P_1": documentDate,
		"/SellerTradeParty/Name": seller, "/BuyerTradeParty/Name": buyer,
		"/CedentePrestatore/DatiAnagrafici/Anagrafica/Denominazione":      seller,
		"/CessionarioCommittente/DatiAnagrafici/Anagrafica/Denominazione": buyer,
		"/Podmiot1/DaneIdentyfikacyjne/Nazwa":                             seller,
		"/Podmiot2/DaneIdentyfikacyjne/Nazwa":                             buyer,
	}
	for _, root := range []string{"/Invoice", "/CreditNote", "/Order"} {
		paths[root+"/ID"], paths[root+"/IssueDate"] = documentNumber, documentDate
		for party, name := range map[string]string{"/AccountingSupplierParty": seller, "/SellerSupplierParty": seller, "/AccountingCustomerParty": buyer, "/BuyerCustomerParty": buyer} {
			paths[root+party+"/Party/PartyName/Name"], paths[root+party+"/Party/PartyLegalEntity/RegistrationName"] = name, name
		}
	}
	return paths
}

func (v values) readXML(text string) {
	d := xml.NewDecoder(strings.NewReader(text))
	d.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil } // already decoded
	paths := xmlPaths()
	var path []string
	var chars strings.Builder
	for len(path) < maxDepth {
		token, err := d.Token()
		if err != nil {
			return
		}
		switch t := token.(type) {
		case xml.StartElement:
			path = append(path, t.Name.Local)
			chars.Reset()
		case xml.CharData:
			chars.Write(t)
		case xml.EndElement:
			const longest = 5 // elements in xmlPaths
			for i := max(0, len(path)-longest); i < len(path); i++ {
				if name, known := paths["/"+strings.Join(path[i:], "/")]; known {
					v.add(name, chars.String())
				}
			}
			path = path[:len(path)-1]
			chars.Reset()
		}
	}
}

// readEDI reads EDIFACT or X12 segments.
func (v values) readEDI(text string) {
	parties := map[string]string{"SE": seller, "SU": seller, "BY": buyer}
	for segment := range edi.Segments(text) {
		switch e, tag := segment.Element, segment.Element(0); {
		case tag == "BGM", tag == "BIG", tag == "BSN":
			v.add(documentNumber, e(2))
		case tag == "BEG":
			v.add(documentNumber, e(3))
		case tag == "NAD" && parties[e(1)] != "":
			v.add(parties[e(1)], cmp.Or(e(4), e(3))+" "+e(2))
		case tag == "N1" && parties[e(1)] != "":
			v.add(parties[e(1)], e(2)+" "+e(4))
		}
	}
}
