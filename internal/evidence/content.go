package evidence

import (
	"cmp"
	"encoding/xml"
	"io"
	"slices"
	"strings"

	"dedupledger/internal/diff"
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
	case strings.HasPrefix(head, "UNA"), strings.HasPrefix(head, "UNB"), strings.HasPrefix(head, "ISA"):
		found.readEDI(diff.Format(head))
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

// syntax holds an interchange's separators. A missing one is 0.
type syntax struct{ component, element, release, terminator rune }

// syntaxOf reads the first segment.
func syntaxOf(first []rune) syntax {
	switch tag := string(first[:min(3, len(first))]); {
	case tag == "UNA" && len(first) >= 9:
		s := syntax{first[3], first[4], first[6], first[8]}
		if s.release == ' ' {
			s.release = 0
		}
		return s
	case tag == "ISA" && len(first) > 5:
		s := syntax{element: first[3]}
		if first[len(first)-2] != s.element { // otherwise a line break ends the segments
			s.terminator = first[len(first)-1]
		}
		return s
	}
	return syntax{':', '+', '?', '\''}
}

// elements returns the first component of a segment's first elements.
func (s syntax) elements(segment string) (e [5]string) {
	n, released, later := 0, false, false
	for _, r := range strings.TrimLeft(segment, " \t") {
		switch {
		case !released && r == s.element:
			n, later = n+1, false
		case !released && (r == s.component || r == s.terminator):
			later = true
		case !released && r == s.release:
			released = true
			continue
		case n < len(e) && !later && len(e[n]) <= 4*maxValueRunes:
			e[n] += string(r)
		}
		released = false
	}
	return e
}

// readEDI reads EDIFACT or X12 segments.
func (v values) readEDI(segments []string) {
	s := syntaxOf([]rune(segments[0]))
	parties := map[string]string{"SE": seller, "SU": seller, "BY": buyer}
	for _, segment := range segments {
		switch e := s.elements(segment); {
		case e[0] == "BGM", e[0] == "BIG", e[0] == "BSN":
			v.add(documentNumber, e[2])
		case e[0] == "BEG":
			v.add(documentNumber, e[3])
		case e[0] == "NAD" && parties[e[1]] != "":
			v.add(parties[e[1]], cmp.Or(e[4], e[3])+" "+e[2])
		case e[0] == "N1" && parties[e[1]] != "":
			v.add(parties[e[1]], e[2]+" "+e[4])
		}
	}
}
