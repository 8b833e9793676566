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
	query  *pathQuery
	key    func(values []Field) (Found, Code) // in the order of the paths
}

const (
	fatturaDocument = "/*/FatturaElettronicaBody/DatiGenerali/DatiGeneraliDocumento/"
	fatturaSeller   = "/*/FatturaElettronicaHeader/CedentePrestatore/"
	fatturaBuyer    = "/*/FatturaElettronicaHeader/CessionarioCommittente/DatiAnagrafici/"
)

// The profiles are read-only.
var (
	fatturaPA = xmlProfile{
		roots: []string{"FatturaElettronica", "FatturaElettronicaSemplificata"}, marker: "FatturaElettronica", key: fatturaKey,
		query: newPathQuery(
			fatturaDocument+"TipoDocumento", fatturaDocument+"Numero", fatturaDocument+"Data",
			fatturaSeller+"DatiAnagrafici/IdFiscaleIVA/IdPaese", fatturaSeller+"DatiAnagrafici/IdFiscaleIVA/IdCodice",
			fatturaSeller+"IdFiscaleIVA/IdPaese", fatturaSeller+"IdFiscaleIVA/IdCodice", // simplified invoices
			fatturaBuyer+"IdFiscaleIVA/IdPaese", fatturaBuyer+"IdFiscaleIVA/IdCodice", fatturaBuyer+"CodiceFiscale",
			"/*/FatturaElettronicaHeader/SoggettoEmittente",
		),
	}
	ksef = xmlProfile{
		roots: []string{"Faktura"}, marker: ".gov.pl/", key: ksefKey,
		query: newPathQuery(
			"/Faktura/Fa/RodzajFaktury", "/Faktura/Podmiot1/DaneIdentyfikacyjne/NIP", "/Faktura/Fa/P_2", "/Faktura/Fa/P_1",
			"/Faktura/FakturaRR/RodzajFaktury", "/Faktura/Podmiot2/DaneIdentyfikacyjne/NIP", "/Faktura/FakturaRR/P_4C", "/Faktura/FakturaRR/P_4B",
		),
	}
	idocXML = xmlProfile{marker: idocControl, key: idocXMLKey, query: newPathQuery(idocPaths()...)}
)

func (x *xmlProfile) extract(_ *Message, p payload, _ *settings) (Found, Code, bool) {
	if x.roots != nil && !slices.Contains(x.roots, string(p.root)) || !bytes.Contains(head(p.data, maxValue), []byte(x.marker)) {
		return Found{}, XMLUnknownRoot, false
	}
	var f Found
	v, code := x.query.read(p.data)
	if code == "" {
		f, code = x.key(v.values)
	}
	return f, code, code != XMLUnknownRoot
}

// fatturaKey builds fatturapa:{type}/{seller}/{number}/{date}, and adds the buyer if it
// numbered the invoice. A lot has one part per invoice in type, number and date.
func fatturaKey(v []Field) (Found, Code) {
	kinds, numbers, dates, seller, buyer, issuer := v[0], v[1], v[2], slices.Concat(v[3:7]...), slices.Concat(v[7:10]...), v[10]
	fields := []Field{kinds, seller, numbers, dates}
	if slices.ContainsFunc(fields, Field.missing) || len(seller) != 2 {
		return Found{}, FatturaPAMissingField
	}
	if kind := kinds[0]; slices.Contains(issuer, "CC") || kind >= "TD16" && kind <= "TD23" || kind == "TD28" || kind == "TD29" {
		fields = append(fields, buyer)
	}
	return newKey(FatturaPA, fields...), ""
}

// ksefKey builds ksef:{type}/{issuer's NIP}/{number}/{date}. The buyer issues a
// farmer's invoice (FA_RR).
func ksefKey(v []Field) (Found, Code) {
	if len(v[0]) == 0 {
		v = v[4:]
	}
	if v = v[:4]; slices.ContainsFunc(v, Field.missing) {
		return Found{}, KSeFMissingField
	}
	return newKey(KSeF, v...), ""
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

func idocXMLKey(v []Field) (Found, Code) {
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
	return idocKey(values)
}
