package doctype

import (
	"bytes"
	"regexp"
	"slices"
)

// markerReach is how far from a file's start its namespace or control record is looked for.
const markerReach = 16 << 10

// isoPayment matches the namespaces of the ISO 20022 messages that move money.
var isoPayment = regexp.MustCompile(`xmlns[^<>]*\b(pain\.0(01|07|08|13)|pacs\.0(03|04|07|08|09|10))\.`)

var idocPayments = []string{"PAYEXT", "DIRDEB", "REMADV", "EUPEXR"}

// IsPayment reports whether a file inside its wrappers orders payments, also if it has no number.
// It makes no key, so it is the same in all key versions.
func IsPayment(value []byte) bool {
	start := textStart(value, markerReach)
	isISO := bytes.HasPrefix(start, []byte("<")) && isoPayment.Match(start)
	if isISO || isNACHAHeader(afterBankLines(start)) {
		return true
	}

	control := controlFields(unnumberedIDoc(value))
	return len(control) > messageTypeField && slices.Contains(idocPayments, control[messageTypeField])
}
