package msgkey

import "strings"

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
