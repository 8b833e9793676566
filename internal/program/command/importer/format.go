package importer

import (
	"strings"
	"unicode"
)

// Names of the columns, and of the members of a JSON object.
const (
	columnScope  = "scope"
	columnKey    = "key"
	columnHash   = "sha256"
	columnFirst  = "first_seen"
	columnWindow = "window"
)

// columnOf returns the column that a heading names, or "". It ignores case and punctuation.
func columnOf(heading string) string {
	name := strings.Map(func(r rune) rune {
		if !unicode.IsLetter(r) && !unicode.IsDigit(r) {
			return -1
		}
		return unicode.ToLower(r)
	}, heading)
	switch name {
	case columnScope, columnKey, columnHash, columnWindow:
		return name
	case "firstseen":
		return columnFirst
	}
	return ""
}

// fields holds a record's unparsed values; missing ones are "".
type fields struct{ Scope, Key, SHA256, First, Window string }

func (f *fields) set(column, value string) {
	switch column {
	case columnScope:
		f.Scope = value
	case columnKey:
		f.Key = value
	case columnHash:
		f.SHA256 = value
	case columnFirst:
		f.First = value
	case columnWindow:
		f.Window = value
	}
}

// records reads one file format. Reading can go on after a recordError or errTooLong.
type records interface {
	next() (fields, error)
}

// recordError describes a record that cannot be parsed.
type recordError string

func (e recordError) Error() string { return string(e) }

const shown = 60

// clipped truncates text for an error message.
func clipped(text string) string {
	if len(text) <= shown {
		return text
	}
	return strings.ToValidUTF8(text[:shown], "") + "…"
}
