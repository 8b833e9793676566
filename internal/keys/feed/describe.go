package feed

import (
	"bytes"
	"slices"
	"strings"

	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/decode"
)

// AttachmentNames returns the names of the files in a mail.
func AttachmentNames(mail *container.Contents) (names [][]byte) {
	for i := range mail.Items {
		if it := &mail.Items[i]; it.Kind != container.MailText && it.Path != "" {
			names = append(names, []byte(it.Path))
		}
	}
	return names
}

// NameFields returns the first of some names as fields of ledger.Document.Name.
func NameFields(names [][]byte) string {
	const maxNames = 10

	fields := make([]string, min(len(names), maxNames))
	for i := range fields {
		fields[i] = decode.NameField(names[i])
	}
	return strings.Join(fields, "/")
}

// Pattern shows what counts of a name or a line: stock-2027-01.csv becomes stock-#-#.csv.
func Pattern(text []byte) string {
	var pattern []byte
	for inNumber := false; len(text) > 0; {
		length := numberLength(text)
		switch {
		case length == 0:
			pattern = append(pattern, text[0])
		case !inNumber:
			pattern = append(pattern, '#')
		}
		inNumber = length > 0
		text = text[max(1, length):]
	}
	return string(pattern)
}

// Beginning says what a file shares with the others of its feed. format is pdf, binary, json, xml, text, or line
// for a text of one line. text is the JSON members, the XML root or the first line, as a Pattern. Without it, the
// feed has every file of that format.
func Beginning(file []byte) (format, text string) {
	prefix, rest, hasText := bytes.Cut(beginningOf(file), []byte(":"))
	format = string(prefix)

	switch {
	case !hasText:
		return format, ""
	case format == "xml":
		return format, "<" + string(rest) + ">"
	case format == "json":
		var members []string
		for _, name := range memberNames(textOf(file)) {
			members = append(members, Pattern(name))
		}
		return format, "{" + strings.Join(slices.Compact(members), ", ") + "}"
	}

	line := textOf(file)
	if end := bytes.IndexAny(line, "\r\n"); end >= 0 {
		line = line[:end]
	}
	return format, Pattern(line[:min(len(line), maxLine)])
}
