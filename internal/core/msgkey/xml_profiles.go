package msgkey

import (
	"bytes"
	"slices"
	"strings"
)

// xmlProfile is a built-in XML format that is read by paths.
type xmlProfile struct {
	roots  []string // none: any
	marker string   // text near the start that tells the format from others with that root

	query, query3 *pathQuery                                         // of version 2 and from version 3
	key           func(values []Field, with *settings) (Found, Code) // in the order of the paths
	// repeated is version 3's code for a path that occurs twice.
	repeated Code
}

const (
	fatturaDocument = "/*/FatturaElettronicaBody/DatiGenerali/DatiGeneraliDocumento/"
	fatturaSeller   = "/*/FatturaElettronicaHeader/CedentePrestatore/"
	fatturaName     = fatturaSeller + "DatiAnagrafici/Anagrafica/"
	fatturaBuyer    = "/*/FatturaElettronicaHeader/CessionarioCommittente/DatiAnagrafici/"
)

// The profiles are read-only.
var (
	fatturaPA = xmlProfile{
		roots: []string{"FatturaElettronica", "FatturaElettronicaSemplificata"}, marker: "FatturaElettronica",
		query: fatturaQuery(), query3: fatturaQuery(fatturaName+"Denominazione", fatturaName+"Nome", fatturaName+"Cognome"),
		key: fatturaKey, repeated: FatturaPAMultipleInvoices,
	}
	ksef = xmlProfile{
		roots: []string{"Faktura"}, marker: ".gov.pl/",
		query: ksefQuery(), query3: ksefQuery("/Faktura/Podmiot1/DaneIdentyfikacyjne/Nazwa", "/Faktura/Podmiot2/DaneIdentyfikacyjne/Nazwa"),
		key: ksefKey, repeated: XMLRepeatedPath,
	}
	idocXML = xmlProfile{
		marker: idocControl, query: newPathQuery(idocPaths()...), query3: idocQuery3(),
		key: idocXMLKey, repeated: IDocMultipleDocuments,
	}
)

func fatturaQuery(names ...string) *pathQuery {
	return newPathQuery(append([]string{
		fatturaDocument + "TipoDocumento", fatturaDocument + "Numero", fatturaDocument + "Data",
		fatturaSeller + "DatiAnagrafici/IdFiscaleIVA/IdPaese", fatturaSeller + "DatiAnagrafici/IdFiscaleIVA/IdCodice",
		fatturaSeller + "IdFiscaleIVA/IdPaese", fatturaSeller + "IdFiscaleIVA/IdCodice", // simplified invoices
		fatturaBuyer + "IdFiscaleIVA/IdPaese", fatturaBuyer + "IdFiscaleIVA/IdCodice", fatturaBuyer + "CodiceFiscale",
		"/*/FatturaElettronicaHeader/SoggettoEmittente",
	}, names...)...)
}

func ksefQuery(names ...string) *pathQuery {
	return newPathQuery(append([]string{
		"/Faktura/Fa/RodzajFaktury", "/Faktura/Podmiot1/DaneIdentyfikacyjne/NIP", "/Faktura/Fa/P_2", "/Faktura/Fa/P_1",
		"/Faktura/FakturaRR/RodzajFaktury", "/Faktura/Podmiot2/DaneIdentyfikacyjne/NIP", "/Faktura/FakturaRR/P_4C", "/Faktura/FakturaRR/P_4B",
	}, names...)...)
}

func (x *xmlProfile) extract(_ *Message, p payload, with *settings) (Found, Code, bool) {
	otherRoot := x.roots != nil && !slices.Contains(x.roots, string(p.root))
	if otherRoot || !bytes.Contains(head(p.data, maxValue), []byte(x.marker)) {
		return Found{}, XMLUnknownRoot, false
	}
	var f Found
	v, code := x.read(p.data, with)
	if code == "" {
		f, code = x.key(v.values, with)
	}
	return f, code, code != XMLUnknownRoot
}

func (x *xmlProfile) read(data []byte, with *settings) (*pathValues, Code) {
	switch {
	case !with.v3():
		return x.query.read(data, "")
	case with.Lenient && x.repeated == FatturaPAMultipleInvoices:
		return x.query3.read(data, "")
	}
	return x.query3.read(data, x.repeated)
}

// fatturaKey builds fatturapa:{type}/{seller}/{number}/{date}, and adds the buyer if it
// numbered the invoice. A lot has one part per invoice in type, number and date.
func fatturaKey(v []Field, with *settings) (Found, Code) {
	kinds, numbers, dates, seller, buyer, issuer := v[0], v[1], v[2], slices.Concat(v[3:7]...), slices.Concat(v[7:10]...), v[10]
	if with.v3() && len(seller) == 2 {
		seller, buyer = Field{strings.ToUpper(seller[0]), seller[1]}, taxNumbers(buyer)
		if id := taxNumbers(seller[1:]); !isPlaceholder(SellerVAT, []byte(id[0])) {
			seller[1] = id[0]
		} else { // foreign and private sellers share numbers such as 99999999999
			seller = byName(slices.Concat(v[11:14]...))
		}
	}
	issued := with.dayOfIssue(dates)
	fields := []Field{kinds, seller, numbers, dates}
	if len(seller) != 2 || !with.identifyInvoice(fields) {
		return Found{}, FatturaPAMissingField
	}
	kind := kinds[0]
	isBuyersKind := (kind >= "TD16" && kind <= "TD23") || kind == "TD28" || kind == "TD29"
	issuedByBuyer := isBuyersKind || slices.Contains(issuer, "CC")
	if issuedByBuyer {
		fields = append(fields, buyer)
	}
	f := newKey(FatturaPA, fields...)
	f.issued = issued
	return f, ""
}

// ksefKey builds ksef:{type}/{issuer's NIP}/{number}/{date}. The buyer issues a
// farmer's invoice (FA_RR).
func ksefKey(v []Field, with *settings) (Found, Code) {
	fields, name := v[:4], 8
	if len(v[0]) == 0 {
		fields, name = v[4:8], 9
	}
	if with.v3() && !fields[1].missing() {
		if fields[1] = taxNumbers(fields[1]); isPlaceholder(SellerVAT, []byte(fields[1][0])) {
			fields[1] = byName(v[name])
		}
	}
	issued := with.dayOfIssue(fields[3])
	if !with.identifyInvoice(fields) {
		return Found{}, KSeFMissingField
	}
	f := newKey(KSeF, fields...)
	f.issued = issued
	return f, ""
}

// dayOfIssue returns Found.issued from key version 10. A lot has none.
func (s *settings) dayOfIssue(dates Field) string {
	if s.Version < Version10 || len(dates) != 1 {
		return ""
	}
	day, _ := isoDate(dates[0])
	return day
}

// identifyInvoice normalizes type, seller, number and date in place, and reports whether
// all are present.
func (s *settings) identifyInvoice(fields []Field) bool {
	numbers, dates := fields[2], fields[3]
	for i := range numbers {
		numbers[i] = s.number(numbers[i])
	}
	lacksDate := s.InvoiceDate != InvoiceNoDate && dates.missing()
	if lacksDate || slices.ContainsFunc(fields[:3], Field.missing) {
		return false
	}
	for i := range dates {
		if day, ok := isoDate(dates[i]); ok && s.v3() {
			dates[i] = day
		}
		dates[i] = s.InvoiceDate.of(dates[i])
	}
	return true
}

func taxNumbers(written Field) (numbers Field) {
	for _, number := range written {
		numbers = append(numbers, string(vatNumber([]byte(number))))
	}
	return numbers
}

// byName identifies a party whose number is a placeholder. It is nil without a name.
func byName(parts Field) Field {
	if name := strings.Join(parts, " "); !isPlaceholder(SellerID, []byte(name)) {
		return Field{"name", name}
	}
	return nil
}

// idocPaths returns the paths of idocFields, and then one that counts control records.
func idocPaths() []string {
	const control = "/*/IDOC/" + idocControl + "/"
	paths := make([]string, 0, len(idocFields)+1)
	for _, f := range idocFields {
		paths = append(paths, control+f.name)
	}
	return append(paths, control+"@SEGMENT")
}

// idocQuery3 also finds the control record EDI_DC40_U, and an IDoc in a SOAP body.
func idocQuery3() *pathQuery {
	q := newPathQuery(idocPaths()...)
	root, control := q.steps[0], q.steps[2]
	control.local += "_U"
	soap := q.steps[len(q.steps)-1].to + 1
	q.steps = slices.Concat([]step{
		{from: document, space: anySpace, local: "Envelope", to: soap},
		{from: soap, space: anySpace, local: "Body", to: soap + 1},
		{from: soap + 1, local: "*", to: root.to},
		control,
	}, q.steps)
	return q
}

func idocXMLKey(v []Field, with *settings) (Found, Code) {
	switch records := len(v[len(idocFields)]); {
	case records == 0:
		return Found{}, XMLUnknownRoot
	case records > 1:
		return Found{}, IDocMultipleDocuments
	}
	values := make([]string, len(idocFields))
	for i := range values {
		values[i] = strings.Join(v[i], " ")
	}
	return idocKey(values, with)
}
