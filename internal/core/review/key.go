package review

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"dedupledger/internal/base/visible"
	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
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
	var field string
	for range layouts[scheme].Sender {
		var more bool
		if field, rest, more = strings.Cut(rest, "/"); !more {
			return ""
		}
	}
	return field
}

// FlowPartner starts the partner of messages whose key names no sender. No field has a slash.
const FlowPartner = "flow/"

// Partner returns the key's sender, or else the flow that the message arrived on.
func Partner(key, flow string) string {
	if sender := Sender(key); sender != "" {
		return sender
	}
	return FlowPartner + flow
}

// PartnerOrSender is Partner for a message whose sender may be known beside its key.
func PartnerOrSender(key, sender, flow string) string {
	return cmp.Or(Sender(key), sender, Partner(key, flow))
}

// PartnerOf returns the partner of a held copy.
func PartnerOf(x *ledger.RecordEvent) string { return PartnerOrSender(x.Key, x.Sender, x.Flow) }

// TypedPartner returns a partner as the ledger stores it, also if a person has typed it as it is shown: Müller GmbH.
func TypedPartner(text string) string {
	if _, err := url.PathUnescape(text); strings.HasPrefix(text, FlowPartner) || err == nil && strings.ContainsAny(text, "%~") {
		return text
	}
	return cmp.Or(docalias.Field(strings.Split(text, ":")...), text)
}

// ShownPartner returns a partner as it wrote its name, unless TypedPartner would not find it by that.
func ShownPartner(partner string) string {
	if name := Decoded(partner); TypedPartner(name) == partner && visible.Text(name) == name && strings.TrimSpace(name) == name {
		return name
	}
	return partner
}

// Document returns a key's document or control number. For a key without such a field it
// returns everything after the scheme.
func Document(key string) string {
	if numbers := DocumentNumbers(key); numbers != nil {
		return strings.Join(numbers, "%2C%20")
	}
	scheme, rest, _ := strings.Cut(key, ":")
	fields := strings.Split(rest, "/")
	if n := layouts[scheme].Number; n > 0 && n <= len(fields) {
		return cmp.Or(fields[n-1], rest)
	}
	return rest
}

// DocumentOf prefers a copy's document number to the control number in its key.
func DocumentOf(x *ledger.RecordEvent) string {
	for _, key := range []string{DocumentKey(x), x.Matched} {
		if DocumentNumbers(key) != nil {
			return Document(key)
		}
	}
	if (docalias.IsFile(x.Key) || x.Feed != "") && x.SourceName != "" { // a hash means nothing to a person
		name, _, _ := strings.Cut(strings.TrimLeft(x.SourceName, "/"), "/")
		return name
	}
	return Document(x.Key)
}

// DocumentKey returns the first of a copy's own keys that names a business document, or its primary key.
func DocumentKey(x *ledger.RecordEvent) string {
	keys := append([]string{x.Key}, strings.Fields(x.Aliases)...)
	return keys[max(0, slices.IndexFunc(keys, func(key string) bool { return DocumentNumbers(key) != nil }))]
}

// DocumentNumbers returns the numbers of the business documents that a key names, percent-encoded.
// A transport's key names none.
func DocumentNumbers(key string) []string {
	if a, ok := docalias.Parse(key); ok {
		return a.Numbers()
	}
	scheme, rest, _ := strings.Cut(key, ":")
	fields, n := strings.Split(rest, "/"), layouts[scheme].Number
	if !ledger.HasNumber(key) || n >= len(fields) || fields[n-1] == "" {
		return nil
	}
	return fields[n-1 : n]
}

// Decoded returns a key's field as the partner wrote it.
func Decoded(field string) string {
	if text, err := url.PathUnescape(field); err == nil {
		field = text
	}
	if !utf8.ValidString(field) {
		field, _ = charmap.ISO8859_1.NewDecoder().String(field) // every byte is valid
	}
	return field
}

// SourceName returns ledger.Document.Name for people, without characters that could hide or reorder others.
func SourceName(fields string) string {
	return visible.Text(Decoded(strings.ReplaceAll(fields, "/", ", ")))
}

// Channel replaces a scope that channels share with the copy's own, or with the tenant if flow is "".
func Channel(scope, flow string) string {
	if ledger.IsShared(scope) {
		return strings.TrimSuffix(ledger.Tenant(scope)+":"+flow, ":")
	}
	return scope
}
