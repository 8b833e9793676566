// Package feed says who sent a file without a number, and which other files belong with it. A feed is the files
// that share their scope, sender, name and beginning.
//
// Answers are stored under a feed's ID. If the ID changes, every clerk is asked again.
package feed

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"slices"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/keys/xmlspan"
)

// Limits of what counts, in bytes.
const (
	maxName = 200
	maxLine = 1 << 10
)

// ID returns the ID of a record's feed. names has the record's file name, or those of a mail's attachments.
// files is what it holds inside its wrappers, and nil for an empty file.
func ID(scope, sender string, names, files [][]byte) string {
	text := make([]byte, 0, 256)
	text = appendField(text, []byte(scope))
	text = appendField(text, []byte(sender))
	text = appendSet(text, names, nameOf)
	text = appendSet(text, files, beginningOf)

	sum := sha256.Sum256(text)
	if sender == "" && !slices.ContainsFunc(names, func(name []byte) bool { return len(name) > 0 }) {
		return docalias.AnonymousFeed + hex.EncodeToString(sum[1:8])
	}
	sum[0] = max(sum[0], 1)
	return hex.EncodeToString(sum[:8])
}

func appendField(text, field []byte) []byte {
	text = binary.AppendUvarint(text, uint64(len(field)))
	return append(text, field...)
}

// appendSet appends the distinct forms of some values, so that neither their order nor their number counts.
func appendSet(text []byte, values [][]byte, form func([]byte) []byte) []byte {
	forms := make([][]byte, len(values))
	for i, value := range values {
		forms[i] = form(value)
	}
	slices.SortFunc(forms, bytes.Compare)
	forms = slices.CompactFunc(forms, bytes.Equal)

	text = binary.AppendUvarint(text, uint64(len(forms)))
	for _, field := range forms {
		text = appendField(text, field)
	}
	return text
}

func nameOf(name []byte) []byte {
	name = appendWithoutNumbers(make([]byte, 0, min(len(name), maxName)), name)
	return name[max(0, len(name)-maxName):]
}

// textOf returns a file without its byte order mark and the space around it.
func textOf(file []byte) []byte {
	if bytes.HasPrefix(file, []byte("\xFF\xFE")) || bytes.HasPrefix(file, []byte("\xFE\xFF")) {
		file = bytes.ReplaceAll(file[2:], []byte{0}, nil) // UTF-16, of which only digits and punctuation must be readable
	}
	file = bytes.TrimPrefix(file, []byte("\uFEFF"))
	return bytes.TrimSpace(file)
}

// beginningOf returns a file's format, followed by its XML root, its JSON members or its first line.
func beginningOf(file []byte) []byte {
	file = textOf(file)
	start := file[:min(len(file), maxLine)]

	switch {
	case bytes.HasPrefix(start, []byte("%PDF-")):
		return []byte("pdf")
	case bytes.IndexByte(start, 0) >= 0:
		return []byte("binary")
	case bytes.HasPrefix(start, []byte("{")):
		return appendSet([]byte("json:"), memberNames(file), nameOf)
	case bytes.HasPrefix(start, []byte("[")) && bytes.HasSuffix(file, []byte("]")):
		if len(bytes.TrimSpace(file[1:])) == 1 { // like a header without rows
			return []byte("line:[]")
		}
		return []byte("json")
	}

	if root, isXML := xmlspan.Root(file); isXML {
		local := root.Name[bytes.IndexByte(root.Name, ':')+1:]
		return appendWithoutNumbers([]byte("xml:"), local)
	}
	return firstLine(file)
}

// firstLine keeps a text of one line apart, so that an answer about a header without rows decides about no order.
func firstLine(text []byte) []byte {
	format := "line:"
	if end := bytes.IndexAny(text, "\r\n"); end >= 0 {
		format = "text:"
		text = text[:end]
	}

	line := append(make([]byte, 0, 64), format...)
	line = appendWithoutNumbers(line, text[:min(len(text), 8*maxLine)])
	return line[:min(len(line), maxLine)]
}

// memberNames returns those of a JSON object. The file's hash has parsed it, so this only follows the nesting.
func memberNames(object []byte) (names [][]byte) {
	const maxMembers = 1000

	var last []byte // string
	depth := 0
	for i := 0; i < len(object) && len(names) < maxMembers; i++ {
		switch object[i] {
		case '{', '[':
			depth++
		case '}', ']':
			depth--
		case '"':
			end := stringEnd(object, i+1)
			last = object[i+1 : end]
			i = end
		case ':':
			if depth == 1 {
				names = append(names, last)
			}
		}
	}
	return names
}

func stringEnd(json []byte, from int) int {
	for i := from; i < len(json); i++ {
		switch json[i] {
		case '\\':
			i++
		case '"':
			return i
		}
	}
	return len(json)
}
