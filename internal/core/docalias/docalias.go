// Package docalias writes and reads the key that names a business document:
//
//	document:{sender}/{recipient}/{type}/{number}/{year}/{function}[@{issuer}][/…]
//
// dedup_alias_fields is its counterpart in SQL.
package docalias

import (
	"strconv"
	"strings"
)

// Parts of the key's text.
const (
	Scheme     = "document"
	Prefix     = Scheme + ":"
	AnyVersion = "any"  // the function that all versions of a document share
	BatchType  = "set:" // starts the type of several documents, and their count follows

	OriginalFunction = "9" // the function of other documents, as in EDIFACT
	NoRecipient      = "-" // stands in the key of a declared type
)

// Alias holds percent-encoded fields. That of a batch lists its numbers in Number, and has a hash in Year.
type Alias struct {
	Sender, Recipient string
	Type, Number      string // each may have further parts, after colons
	Year, Function    string
	Issuer            string // the party that chose the number, or "" if the key names none
	Rest              string // the group's parties and the test indicator, each after a slash
}

// Field percent-encodes and joins the parts of a field, like msgkey.Encode but at any length.
func Field(parts ...string) string {
	const hex = "0123456789ABCDEF"
	field := make([]byte, 0, 64)
	for _, part := range parts {
		for _, c := range []byte(part) {
			if strings.IndexByte(plainBytes, c) >= 0 {
				field = append(field, c)
			} else {
				field = append(field, '%', hex[c>>4], hex[c&0xF])
			}
		}
		field = append(field, ':')
	}
	return strings.TrimRight(string(field), ":")
}

const plainBytes = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz-._@+=,"

// Is reports whether a key has the scheme.
func Is(key string) bool { return strings.HasPrefix(key, Prefix) }

// IsBatch reports whether a key stands for several documents.
func IsBatch(key string) bool { return Is(key) && strings.Contains(key, "/"+BatchType) }

// Parse reports false for another scheme, and for a key that ends before its number does.
func Parse(key string) (a Alias, ok bool) {
	rest, ok := strings.CutPrefix(key, Prefix)
	for _, field := range [...]*string{&a.Sender, &a.Recipient, &a.Type, &a.Number} {
		if ok {
			*field, rest, ok = strings.Cut(rest, "/")
		}
	}
	if !ok {
		return Alias{}, false
	}
	a.Year, rest, _ = strings.Cut(rest, "/")
	a.Function, _, _ = strings.Cut(rest, "/")
	a.Rest = rest[len(a.Function):]
	// Key version 3 wrote a partner's own function code, which may contain anything.
	if function, issuer, _ := strings.Cut(a.Function, "@"); issuer != "" && hasIssuers(function) {
		a.Function, a.Issuer = function, issuer
	}
	return a, true
}

func hasIssuers(function string) bool {
	return function == OriginalFunction || function == "00" || function == AnyVersion
}

func (a *Alias) String() string { return Prefix + a.Sender + "/" + a.Recipient + "/" + a.Document() }

// Document returns the key's text from the type on.
func (a *Alias) Document() string {
	slash, at := "/", "@"
	if a.Function == "" && a.Rest == "" {
		slash = ""
	}
	if a.Issuer == "" {
		at = ""
	}
	return a.Type + "/" + a.Number + "/" + a.Year + slash + a.Function + at + a.Issuer + a.Rest
}

// Numbers returns the document's number, or those that a batch's key has room for.
func (a *Alias) Numbers() []string {
	switch numbers := strings.Split(a.Number, ":"); {
	case numbers[0] == "":
		return nil
	case strings.HasPrefix(a.Type, BatchType):
		return numbers
	default:
		return numbers[:1] // a version may follow
	}
}

// WithoutIssuer returns the key of the same document if it names no issuer, and any other key as it
// is. Stored digests are made of it, so it must not change.
func WithoutIssuer(key string) string {
	if !Is(key) || !strings.Contains(key, "@") {
		return key
	}
	a, _ := Parse(key)
	if function := strings.TrimSuffix(a.Function, "@"); hasIssuers(function) && (a.Issuer != "" || function != a.Function) {
		return strings.ReplaceAll(key, "/"+function+"@"+a.Issuer, "/"+function)
	}
	return key
}

// DigestSQL is dedup_digest of two SQL expressions, spelled out, because a call costs more
// than a lookup.
func DigestSQL(scope, key string) string {
	plain := `case when ` + key + ` like '` + Prefix + `%@%' then regexp_replace(` + key + `, '^((?:[^/]*/){5}(?:9|00|any))@[^/]*', '\1') else ` + key + ` end`
	return `('x' || left(encode(sha256(convert_to(` + scope + `, 'UTF8') || '\x00'::bytea || convert_to(` + plain + `, 'UTF8')), 'hex'), 16))::bit(64)::bigint`
}

// YearBefore returns the key that a document had before it was redated into the next year.
func YearBefore(key string) string {
	a, _ := Parse(key)
	year, err := strconv.Atoi(a.Year)
	if err != nil {
		return key
	}
	a.Year = strconv.Itoa(year - 1)
	return a.String()
}
