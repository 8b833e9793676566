package review

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// layout numbers a key's fields from 1. A sender of 0 means that the key names none.
type layout struct{ sender, document int }

func layouts() map[string]layout {
	return map[string]layout{
		"edifact": {1, 3}, "x12": {1, 3}, "tradacoms": {1, 3}, "oftp2": {1, 3},
		"ubl": {2, 3}, "cii": {2, 3}, "inv": {2, 3}, "fatturapa": {2, 3}, "ksef": {2, 3}, "cxml": {2, 3},
		"sbdh": {1, 2}, "as4": {1, 2}, "as2": {1, 2}, "sftp": {1, 2}, "rest": {1, 2}, "ce": {1, 2},
		"idoc": {1, 4}, "hl7": {1, 4}, "vda": {2, 4}, "document": {1, 4},
	}
}

// SchemesWithSender lists the key schemes whose nth field is the sender.
func SchemesWithSender(n int) []string {
	all := layouts()
	maps.DeleteFunc(all, func(_ string, l layout) bool { return l.sender != n })
	return slices.Sorted(maps.Keys(all))
}

// Sender returns a key's sender field, such as 4098765000014:14, or "". The last field never
// counts, because it may be cut or be the only one.
func Sender(key string) string {
	scheme, rest, _ := strings.Cut(key, ":")
	fields := strings.Split(rest, "/")
	if n := layouts()[scheme].sender; n > 0 && n < len(fields) {
		return fields[n-1]
	}
	return ""
}

// FlowPartner starts the partner of messages whose key names no sender. No field has a slash.
const FlowPartner = "flow/"

// Partner returns the key's sender, or else the flow that the message arrived on.
func Partner(key, flow string) string { return cmp.Or(Sender(key), FlowPartner+flow) }

// Document returns a key's document or control number. For a key without such a field it
// returns everything after the scheme.
func Document(key string) string {
	scheme, rest, _ := strings.Cut(key, ":")
	fields := strings.Split(rest, "/")
	if n := layouts()[scheme].document; n > 0 && n <= len(fields) {
		return cmp.Or(fields[n-1], rest)
	}
	return rest
}
