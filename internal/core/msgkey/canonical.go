package msgkey

import "bytes"

// Canonical reports whether value already has the form of this package's keys, so that it can be
// used as it is. Such a key has at most MaxKey characters: a documented scheme, a colon, and
// percent-encoded text with %XX in upper case. A long key is cut, and ends in ~ and its hash.
// The scheme op is reserved for the filter, and is never canonical.
func Canonical(value []byte) bool { return CurrentVersion().canonical(value) }

func (v Version) canonical(value []byte) bool {
	scheme, text, ok := bytes.Cut(value, []byte(":"))
	if !ok || len(text) == 0 || len(value) > MaxKey {
		return false
	}
	// Version 1 stored a sender's own "idoc:4711" under hdr. It must stay there, so later
	// schemes count only with the shape that their extractor produces.
	if !knownScheme(scheme) {
		x := byScheme[string(scheme)]
		if x == nil || v < x.since || !Extractable(v.withoutFlow(value)) {
			return false
		}
	}

	head, sum, hashed := bytes.Cut(text, []byte("~"))
	if !hashed {
		return grammatical(text)
	}
	if len(head) > hashedPrefix || !lowerHexSum(sum) {
		return false
	}
	if len(head) == hashedPrefix {
		head = withoutCutEscape(head)
	}
	return grammatical(head)
}

// withoutFlow cuts the field by which version 6 keeps the control numbers of a tenant's channels apart.
func (v Version) withoutFlow(key []byte) string {
	if v >= Version6 {
		key, _, _ = bytes.Cut(key, []byte("/flow:"))
	}
	return string(key)
}

// knownScheme reports whether version 1 has the scheme.
func knownScheme(scheme []byte) bool {
	switch string(scheme) {
	case "edifact", "x12", "ubl", "cii", sharedScheme, "sbdh", "as4", "as2", "oftp2",
		"sftp", "rest", "json", "ce", "cxml", "hdr":
		return true
	}
	return false
}

// grammatical reports whether text has only a key's own characters and %XX.
func grammatical(text []byte) bool {
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case plain(c), c == ':', c == '/':
		case c == '%' && i+2 < len(text) && isUpperHex(text[i+1]) && isUpperHex(text[i+2]):
			i += 2
		default:
			return false
		}
	}
	return true
}

// withoutCutEscape drops the start of a %XX at the end of a hashed key's head:
// the cut at 110 characters may fall into one.
func withoutCutEscape(head []byte) []byte {
	n := len(head)
	if head[n-1] == '%' {
		return head[:n-1]
	}
	if head[n-2] == '%' && isUpperHex(head[n-1]) {
		return head[:n-2]
	}
	return head
}

func isUpperHex(c byte) bool { return isDigit(c) || (c >= 'A' && c <= 'F') }

func lowerHexSum(sum []byte) bool {
	if len(sum) != 64 {
		return false
	}
	for _, c := range sum {
		isLetter := c >= 'a' && c <= 'f'
		if !isDigit(c) && !isLetter {
			return false
		}
	}
	return true
}

// Shape returns a regular expression for what follows "scheme:" in the full keys of the
// scheme's extractor, or "" if there is none.
func Shape(scheme string) string {
	if x, known := byScheme[scheme]; known {
		return x.shape.String()
	}
	return ""
}
