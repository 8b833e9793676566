package receipts

import "regexp"

// These match tags instead of parsing XML, because the envelope may be one part of a MIME package.
var (
	ebmsError   = regexp.MustCompile(`<(?:[\w.-]+:)?Error\s[^>]*\berrorCode\s*=\s*["']\s*(\w+):?([^"']*)[^>]*`)
	ebmsWarning = regexp.MustCompile(`\sseverity\s*=\s*["']warning`)
)

// EBMSError returns the first eb:Error of an AS4 response that is no warning, as a reject code
// such as "ebms.0003", or "".
func EBMSError(response []byte) string {
	for _, m := range ebmsError.FindAllSubmatch(response, -1) {
		if !ebmsWarning.Match(m[0]) {
			return code(string(m[1]), string(m[2]))
		}
	}
	return ""
}
