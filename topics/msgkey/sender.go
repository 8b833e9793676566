package msgkey

import "strings"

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
	switch scheme {
	case EDIFACT, X12, SBDH, AS4, AS2, OFTP2, SFTP, REST, CE, IDoc, Tradacoms, HL7:
		return scheme + ":" + fields[0]
	case UBL, CII, sharedScheme, FatturaPA, KSeF, VDA:
		return scheme + ":" + fields[0] + "/" + fields[1]
	case CXML:
		if len(fields) > 2 { // payloadID, sender, order
			return scheme + ":" + fields[1]
		}
	}
	return scheme
}
