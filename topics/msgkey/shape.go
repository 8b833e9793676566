package msgkey

import (
	"regexp"
	"strings"
)

// Building blocks of key shapes.
const (
	onePart      = `[^/:]+`
	anyField     = `[^/]*`
	fullField    = `[^/]+`
	dateField    = `\d{4}-\d\d-\d\d`
	partyField   = `((vat|tax):[^/:a-z.-]+|(reg|id|ep):[^/:]*:[^/:]+)`
	invoiceShape = `(inv|cn)/` + partyField + `/` + onePart + `/` + dateField + `(/by(:` + partyField + `)?)?`
	dateAndTest  = `(/[^/:]*)?(/[TD])?`
)

// keyShapes holds, by scheme, the pattern of the fields that its extractor produces.
var keyShapes = map[string]*regexp.Regexp{
	EDIFACT:      shape(fullField, fullField, fullField+`(/.*)?`),
	X12:          shape(`[^/:]*:`+onePart, `[^/:]*:`+onePart, `\d{9}(/.*)?`),
	UBL:          shape(invoiceShape+`|[A-Z]\w+`, partyField+`?`, `[^/:]*`, `(`+dateField+`)?(/\w+:`+onePart+`)*`),
	CII:          shape(invoiceShape),
	sharedScheme: shape(invoiceShape),
	SBDH:         shape(onePart, onePart),
	AS4:          shape(onePart, onePart),
	AS2:          shape(onePart, onePart),
	REST:         shape(onePart, onePart),
	CE:           shape(onePart, onePart),
	OFTP2:        shape(onePart, onePart, onePart, `\d{6}(\d\d)?`, `\d{6}(\d{4})?`),
	SFTP:         shape(onePart, fullField+`(/[0-9a-f]{32})?`),
	JSON:         shape(onePart + `(/` + onePart + `)*`),
	CXML:         shape(onePart + `(/[^/]*/[^/:]*)?(/T)?`),
	FatturaPA:    shape(fullField, onePart+`:`+onePart, fullField, fullField+`(/[^/]*)?`),
	KSeF:         shape(fullField, fullField, fullField, fullField),
	IDoc:         shape(fullField, anyField, anyField, `[^/:0][^/:]*`+dateAndTest),
	Tradacoms:    shape(onePart, onePart, fullField, anyField+dateAndTest),
	VDA:          shape(`\d\d1`, anyField, anyField, `\d{5}(/\d{6})?`),
	HL7:          shape(anyField, anyField, anyField, onePart+dateAndTest),
	XML:          shape(onePart + `(/` + onePart + `)+`),
	Content:      shape(`sha256:[0-9a-f]{64}`),
}

func shape(fields ...string) *regexp.Regexp {
	return regexp.MustCompile(`^(` + strings.Join(fields, "/") + `)$`)
}

// Extractable reports whether an encoded key has the fields that its scheme's extractor
// produces. Any other key matches only messages that name it explicitly. Hashed keys
// cannot be checked and pass.
func Extractable(key string) bool {
	scheme, fields, _ := strings.Cut(key, ":")
	pattern, known := keyShapes[scheme]
	return known && (strings.Contains(fields, "~") || pattern.MatchString(fields))
}
