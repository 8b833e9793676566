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
