package msgkey

import (
	"strings"
)

// lastField is the value of extractor.number for keys whose fields the user chooses.
const lastField = -1

// Shorten returns the stored form of an encoded key: the key itself up to MaxKey
// characters, and else a readable head, "~" and the hash of the whole key.
//
// Before version 3 the head is the key's start. If that would lose the message's number,
// version 3 cuts the fields before the number instead, so that a search can find it.
func (v Version) Shorten(full string) string {
	if len(full) <= MaxKey || v < Version3 {
		return limit(full)
	}
	scheme, text, _ := strings.Cut(full, ":")
	x, known := byScheme[scheme]
	if !known || x.number == 0 || x.idFirst {
		return limit(full)
	}
	fields := strings.SplitN(text, "/", hashedPrefix/2)
	if x.number > 0 {
		fields = fields[:min(x.number, len(fields))]
	}
	before, number := fields[:len(fields)-1], fields[len(fields)-1]
	room := hashedPrefix - len(number) - len(fields) // a slash ends each field
	if room < 0 || totalLength(before, len(text)) <= room {
		return limit(full)
	}
	width := room
	for totalLength(before, width) > room {
		width--
	}
	var b strings.Builder
	b.WriteString(scheme + ":")
	for _, field := range before {
		b.WriteString(cutField(field, width) + "/")
	}
	return b.String() + number + "/~" + hexSum(full)
}

// totalLength adds up the fields' lengths if none exceeds width.
func totalLength(fields []string, width int) (n int) {
	for _, field := range fields {
		n += min(len(field), width)
	}
	return n
}

// cutField cuts an encoded field without splitting a %XX.
func cutField(field string, width int) string {
	field = field[:min(len(field), width)]
	if i := strings.LastIndexByte(field, '%'); i >= 0 && i+len("%XX") > len(field) {
		return field[:i]
	}
	return field
}
