package review

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"dedupledger/topics/msgkey"
)

var layouts = msgkey.Layouts()

// SchemesWithSender lists the key schemes whose nth field is the sender.
func SchemesWithSender(n int) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(layouts)), func(scheme string) bool { return layouts[scheme].Sender != n })
}

// Sender returns a key's sender field, such as 4098765000014:14, or "". The last field never
// counts, because it may be cut or be the only one.
func Sender(key string) string {
	scheme, rest, _ := strings.Cut(key, ":")
	fields := strings.Split(rest, "/")
	if n := layouts[scheme].Sender; n > 0 && n < len(fields) {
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
	if n := layouts[scheme].Number; n > 0 && n <= len(fields) {
		return cmp.Or(fields[n-1], rest)
	}
	return rest
}
