package msgkey

import (
	"regexp"
	"strings"
)

// Names of extractors.
const (
	Header  = "header"  // the explicit key of the header dedup-key
	Auto    = "auto"    // the extractor of the sniffed format
	EDIFACT = "edifact" // UNB of an EDIFACT interchange
	X12     = "x12"     // ISA of an X12 interchange
	UBL     = "ubl"     // a UBL document
	CII     = "cii"     // a CrossIndustryInvoice
	SBDH    = "sbdh"    // a Standard Business Document Header
	AS4     = "as4"     // the UserMessage of an ebMS 3.0 envelope, bare or in MIME
	AS2     = "as2"     // Message-ID and AS2-From, headers
	OFTP2   = "oftp2"   // SFID, or its fields, headers
	SFTP    = "sftp"    // account and file name, headers, and the content
	REST    = "rest"    // Idempotency-Key and X-Client-Id, headers
	JSON    = "json"    // members of a JSON document
	CE      = "ce"      // source and id of a CloudEvent
	CXML    = "cxml"    // payloadID of a cXML document

	FatturaPA = "fatturapa" // an Italian e-invoice
	KSeF      = "ksef"      // a Polish e-invoice
	IDoc      = "idoc"      // the control record of a flat or XML SAP IDoc
	Tradacoms = "tradacoms" // STX of a TRADACOMS transmission
	VDA       = "vda"       // the header record of a VDA transmission
	HL7       = "hl7"       // MSH of an HL7 v2 message
	XML       = "xml"       // configured paths in an XML document
	Content   = "content"   // the payload hash

	RecordKey = "record_key" // the Kafka record key
	Headers   = "headers"    // configured record headers
	Document  = "document"   // the business documents in an EDIFACT or X12 interchange
)

// extractor describes one source of keys, and the keys that it produces.
type extractor struct {
	name         string  // also the scheme of its keys and the prefix of its codes
	since        Version // zero: all versions
	format, also Format  // the formats it reads; Unknown: it is called for any payload
	onlyNamed    bool    // auto does not try it
	utf16        Code    // its code for undecoded UTF-16
	absent       Code    // its code for other formats
	// read returns a key or a code, and whether it recognized its format. Only then can
	// its code become the result of the chain.
	read    func(*Message, payload, *settings) (Found, Code, bool)
	onError errorPolicy

	shape      *regexp.Regexp // matches a key after its scheme
	fields     []string       // names of the key's fixed fields
	moreFields string         // name of any further field
	sender     int            // the field that names the sender, counted from 1, or noSender
	number     int            // the field that people search for, counted from 1; see Version.Shorten
	idFirst    bool           // the first field is the message's ID, and the others are optional
	dated      bool           // with_date adds a field
}

// fileScheme is that of docalias.FilePrefix.
const fileScheme = "file"

// noSender is the value of extractor.sender for keys that name none.
const noSender = -1

// errorPolicy says what a chain does after one of a format's own codes. endsChain lists
// the exceptions. The zero value is invalid, so that a new format must choose.
type errorPolicy int

const (
	tryNext  errorPolicy = iota + 1 // another extractor may still find a key
	endChain                        // the file is broken, and must not pass under its transport ID
)

var invoiceFields = []string{"invoice or credit note", "seller (BT-31, BT-30, BT-29, BT-34)", "BT-1 invoice number", "BT-2 issue date"}

// formats has one entry for each key scheme, in the order in which auto tries them.
var formats = []extractor{
	{
		name: EDIFACT, read: fromEDIFACT, onError: endChain, sender: 1, dated: true, number: 3,
		format: FormatEDIFACT, utf16: EDIFACTEncoding, absent: EDIFACTNoUNB,
		shape:      shape(fullField, fullField, fullField+`(/.*)?`),
		fields:     []string{"UNB S002 sender", "UNB S003 recipient", "UNB 0020 control reference"},
		moreFields: "UNG group, or UNH 0062:0065 message",
	},
	{
		name: X12, read: fromX12, onError: endChain, sender: 1, dated: true, number: 3,
		format: FormatX12, utf16: X12Encoding, absent: X12NoISA,
		shape:      shape(`[^/:]*:`+onePart, `[^/:]*:`+onePart, `\d{9}(/.*)?`),
		fields:     []string{"ISA05:ISA06 sender", "ISA07:ISA08 receiver", "ISA13 control number"},
		moreFields: "GS01:GS02:GS03:GS06 group, or ST01:ST02 transaction set",
	},
	{
		name: UBL, read: fromUBL, onError: endChain, sender: 2, number: 3,
		format: FormatXML, utf16: XMLEncoding, absent: XMLNotWellFormed,
		shape:      shape(invoiceShape+`|[A-Z]\w+`, partyField+`?`, `[^/:]*`, dateField+`(/\w+:`+onePart+`)*`),
		fields:     invoiceFields,
		moreFields: "self-billing buyer",
	},
	{
		name: CII, read: fromCII, onError: endChain, sender: 2, number: 3,
		format: FormatXML, utf16: XMLEncoding, absent: XMLNotWellFormed,
		shape:      shape(invoiceShape),
		fields:     invoiceFields,
		moreFields: "self-billing buyer",
	},
	{ // ubl and cii produce these keys
		name: sharedScheme, onError: endChain, sender: 2, number: 3,
		shape:      shape(invoiceShape),
		fields:     invoiceFields,
		moreFields: "self-billing buyer",
	},
	{
		name: SBDH, read: fromSBDH, onError: tryNext, sender: 1, number: 2,
		format: FormatXML, utf16: XMLEncoding, absent: XMLNotWellFormed,
		shape:  shape(onePart, onePart),
		fields: []string{"Sender/Identifier", "DocumentIdentification/InstanceIdentifier"},
	},
	{
		name: AS4, read: fromAS4, onError: tryNext, sender: 1, number: 2,
		shape:  shape(onePart, onePart),
		fields: []string{"From/PartyId", "eb:MessageId"},
	},
	{
		name: AS2, read: fromAS2, onError: tryNext, sender: 1, number: 2,
		shape:  shape(onePart, onePart),
		fields: []string{"header " + HeaderAS2From, "header " + HeaderMessageID},
	},
	{
		name: OFTP2, read: fromOFTP2, onError: tryNext, sender: 1, number: 3,
		shape:  shape(onePart, onePart, onePart, `\d{6}(\d\d)?`, `\d{6}(\d{4})?`),
		fields: []string{"SFIDORIG", "SFIDDEST", "SFIDDSN", "SFIDDATE", "SFIDTIME"},
	},
	{
		name: SFTP, read: fromSFTP, onError: tryNext, sender: 1, number: 2,
		shape:  shape(onePart, fullField+`(/[0-9a-f]{32})?`),
		fields: []string{"header " + HeaderSFTPAccount, "file name, or the groups of file_pattern", "SHA-256 of the content, first half"},
	},
	{
		name: REST, read: fromREST, onError: tryNext, sender: 1, number: 2,
		shape:  shape(onePart, onePart),
		fields: []string{"header " + HeaderClientID, "header " + HeaderIdempotencyKey},
	},
	{
		name: JSON, read: fromJSON, onError: tryNext, sender: noSender, number: lastField,
		format: FormatJSON, utf16: JSONNotJSON, absent: JSONNotJSON,
		shape:      shape(onePart + `(/` + onePart + `)*`),
		moreFields: "value of the next JSON pointer",
	},
	{
		name: CE, read: fromCE, onError: tryNext, sender: 1, number: 2,
		shape:  shape(onePart, onePart),
		fields: []string{"source", "id"},
	},
	{
		name: CXML, read: fromCXML, onError: endChain, sender: 2, number: 3, idFirst: true,
		format: FormatXML, utf16: XMLEncoding, absent: XMLNotWellFormed,
		shape:  shape(onePart + `(/[^/]*/[^/:]*)?(/T)?`),
		fields: []string{"payloadID", "From/Credential: domain and Identity", "orderID"},
	},
	{
		name: FatturaPA, since: Version2, read: fatturaPA.extract, onError: endChain, sender: 2, number: 3,
		format: FormatXML, utf16: XMLEncoding, absent: XMLNotWellFormed,
		shape:      shape(fullField, onePart+`:`+onePart, fullField, anyField+`(/[^/]*)?`),
		fields:     []string{"TipoDocumento", "seller's IdFiscaleIVA", "Numero", "Data"},
		moreFields: "self-billing buyer",
	},
	{
		name: KSeF, since: Version2, read: ksef.extract, onError: endChain, sender: 2, number: 3,
		format: FormatXML, utf16: XMLEncoding, absent: XMLNotWellFormed,
		shape:  shape(fullField, fullField, fullField, anyField),
		fields: []string{"RodzajFaktury", "issuer's NIP", "invoice number", "issue date"},
	},
	{
		name: IDoc, since: Version2, read: fromIDoc, onError: endChain, sender: 1, dated: true, number: 4,
		format: FormatXML, also: formatIDoc, utf16: XMLEncoding, absent: KeyNotFound,
		shape:  shape(fullField, anyField, anyField, `[^/:0][^/:]*`+dateAndTest),
		fields: []string{"SNDPOR:SNDPRN:MANDT", "RCVPRN", "MESTYP", "DOCNUM"},
	},
	{
		name: Tradacoms, since: Version2, read: fromTradacoms, onError: endChain, sender: 1, dated: true, number: 3,
		format: FormatTradacoms, utf16: PayloadEncoding, absent: KeyNotFound,
		shape:  shape(onePart, onePart, fullField, anyField+dateAndTest),
		fields: []string{"STX FROM", "STX UNTO", "STX SNRF reference", "STX APRF application"},
	},
	{
		name: VDA, since: Version2, read: fromVDA, onError: endChain, sender: 2, dated: true, number: 4,
		format: formatVDA, utf16: PayloadEncoding, absent: KeyNotFound,
		shape:  shape(`\d\d1`, anyField, anyField, `\d{5}(/\d{6})?`),
		fields: []string{"record type", "customer", "supplier", "transmission number"},
	},
	{
		name: HL7, since: Version2, read: fromHL7, onError: endChain, sender: 1, dated: true, number: 4,
		format: FormatHL7, utf16: PayloadEncoding, absent: KeyNotFound,
		shape:  shape(anyField, anyField, anyField, onePart+dateAndTest),
		fields: []string{"MSH-3:MSH-4 sender", "MSH-5:MSH-6 recipient", "MSH-9 type", "MSH-10 control ID"},
	},
	{
		name: XML, since: Version2, read: fromXML, onError: tryNext, sender: noSender, number: lastField,
		format: FormatXML, utf16: XMLEncoding, absent: XMLNotWellFormed,
		shape:      shape(onePart + `(/` + onePart + `)+`),
		fields:     []string{"root element"},
		moreFields: "value of the next XML path",
	},
	{
		name: Content, since: Version2, read: fromContent, onError: tryNext, sender: noSender,
		shape:  shape(`sha256:[0-9a-f]{64}`),
		fields: []string{"payload hash"},
	},
	{ // preset: hub produces these keys
		name: fileScheme, since: Version6, onError: tryNext, sender: noSender,
		shape:  shape(`sha256:[0-9a-f]{64}`),
		fields: []string{"hash of the contents"},
	},
	{
		name: RecordKey, since: Version3, read: fromRecordKey, onError: tryNext, sender: noSender,
		shape:  shape(onePart),
		fields: []string{"record key"},
	},
	{
		name: Headers, since: Version3, read: fromHeaders, onError: tryNext, sender: noSender, number: lastField,
		shape:      shape(onePart + `(/` + onePart + `)*`),
		moreFields: "value of the next key header",
	},
	{
		name: Document, since: Version3, read: fromDocument, onError: tryNext, sender: 1, number: 4,
		shape:  shape(fullField, fullField, `(`+documentSet+`\d+/[^/]*/[0-9a-f]{32}|[^/]*/[^/]+/(\d{4})?/`+onePart+`(/from:[^/]+)?(/to:[^/]+)?)(/`+onePart+`)?`),
		fields: []string{"sender", "recipient", "document type", "document number", "year", "function"}, moreFields: "party of the group",
	},
	{
		name: Debezium, since: Version3, read: fromDebezium, onError: tryNext, sender: noSender, onlyNamed: true,
		format: FormatJSON, utf16: JSONNotJSON, absent: JSONNotJSON,
		shape:  shape(`[a-z]`, `[0-9a-f]{32}`),
		fields: []string{"operation", "hash of the record key and the change"},
	},
}

// byScheme indexes formats.
var byScheme = func() map[string]*extractor {
	index := make(map[string]*extractor, len(formats))
	for i := range formats {
		index[formats[i].name] = &formats[i]
	}
	return index
}()

// extractors are what a chain may name. Header and auto have no format of their own.
var extractors = func() []extractor {
	all := []extractor{{name: Header, read: fromHeader}, {name: Auto, read: fromSniffed}}
	for _, x := range formats {
		if x.read != nil {
			all = append(all, x)
		}
	}
	return all
}()

// SupportsDate reports whether Found.KeyWithDate adds a date to the keys of a scheme.
func SupportsDate(scheme string) bool {
	x, known := byScheme[scheme]
	return known && x.dated
}

// Building blocks of key shapes.
const (
	onePart      = `[^/:]+`
	anyField     = `[^/]*`
	fullField    = `[^/]+`
	dateField    = `(\d{4}(-\d\d-\d\d)?)?` // see InvoiceDate
	partyField   = `((vat|tax):[^/:a-z.-]+|(reg|id|ep):[^/:]*:[^/:]+(:[^/:]+)?)`
	invoiceShape = `(inv|cn|dn|\d{2,3})/` + partyField + `/` + onePart + `/` + dateField + `(/by(:` + partyField + `)?)?(/T)?`
	dateAndTest  = `(/[^/:]*)?(/[TDNV])?`
)

func shape(fields ...string) *regexp.Regexp {
	return regexp.MustCompile(`^(` + strings.Join(fields, "/") + `)$`)
}

// Extractable reports whether an encoded key has the fields that its scheme's extractor
// produces. Any other key matches only messages that name it explicitly. Hashed keys
// cannot be checked and pass.
func Extractable(key string) bool {
	scheme, fields, _ := strings.Cut(key, ":")
	x, known := byScheme[scheme]
	return known && (strings.Contains(fields, "~") || x.shape.MatchString(fields))
}

// Sender returns a key's scheme and sender, such as edifact:4098765000014:14, or only
// the scheme. It is safe to log because it has no message number.
func Sender(key string) string {
	scheme, rest, ok := strings.Cut(key, ":")
	fields := strings.Split(rest, "/") // an encoded part has none
	switch {
	case !ok:
		return ""
	case len(fields) < 2:
		return scheme
	}
	switch x, known := byScheme[scheme]; {
	case !known || x.sender == noSender:
	case !x.idFirst:
		return scheme + ":" + strings.Join(fields[:x.sender], "/")
	case len(fields) >= x.number:
		return scheme + ":" + fields[x.sender-1]
	}
	return scheme
}

// Layout gives the positions of two fields in a scheme's keys, counted from 1. A position is
// 0 if the keys have no such field, or if the user chooses their fields.
type Layout struct {
	Sender int
	Number int // the document or control number
}

// Layouts returns the layout of each scheme that an extractor produces.
func Layouts() map[string]Layout {
	all := make(map[string]Layout, len(formats))
	for _, x := range formats {
		all[x.name] = Layout{Sender: max(x.sender, 0), Number: max(x.number, 0)}
	}
	return all
}

// KeyField is one field of a key, with its name in the standard and its location.
type KeyField struct {
	Name, Value string
	// Header is the name of the record header that holds it, in lower case, or "".
	Header string
	// Offset is the byte offset of the first non-empty part in the record value. It is
	// Nowhere for a field that comes from a header, was decoded or computed, or is not tracked.
	Offset int
}

// Nowhere is the offset of a field without a known position in the value.
const Nowhere = -1

// Fields returns the key's fields without their locations or the with_date suffix.
func (f Found) Fields() []KeyField {
	scheme, rest, ok := strings.Cut(f.full, ":")
	switch {
	case !ok:
		return nil
	case f.Extractor == Header:
		return []KeyField{{"header " + HeaderName, f.full, HeaderName, Nowhere}}
	}
	names, more := []string(nil), "field"
	if x, known := byScheme[scheme]; known {
		names, more = x.fields, x.moreFields
	}
	if scheme == UBL && rest != "" && isUpper(rest[0]) {
		names, more = []string{"document type", "issuer", "ID", "IssueDate"}, "qualifier"
	}
	values := strings.Split(rest, "/") // an encoded part has none
	if scheme == Document && len(values) > 2 && strings.HasPrefix(values[2], documentSet) {
		names = []string{"sender", "recipient", "number of documents", "document numbers", "hash of the documents' keys"}
	}
	fields := make([]KeyField, len(values))
	for i, value := range values {
		name := more
		switch {
		case i == len(values)-1 && f.test():
			name = "test indicator"
		case i < len(names):
			name = names[i]
		}
		fields[i] = KeyField{Name: name, Value: value, Offset: Nowhere}
	}
	return fields
}

// test reports whether the last field marks test traffic.
func (f Found) test() bool {
	if strings.HasPrefix(f.full, CXML+":") {
		return strings.HasSuffix(f.full, "/T") && strings.Count(f.full, "/")%2 == 1 // of payloadID, or of it, sender and order
	}
	return f.suffix > 0
}
