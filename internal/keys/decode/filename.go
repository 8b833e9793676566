package decode

import (
	"bytes"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/msgkey"
	"dedupledger/topics"
)

// The headers that name a file or its message, each list in order of precedence.
var (
	fileNameHeaders = []string{
		topics.HeaderFileName, msgkey.HeaderSFTPFilename, msgkey.HeaderOFTP2DSN, "CamelFileName", "filename", "file.name", "sftp_path",
	}
	messageIDHeaders = []string{msgkey.HeaderMessageID, "as2-message-id"}
	nameHeaders      = slices.Concat(fileNameHeaders, messageIDHeaders)
)

// FileName returns the name of a record's file, or nil. Beside the filter's own headers it reads those
// of Camel, NiFi, Kafka Connect and Bento. header is as in msgkey.Message.
func FileName(header func(name string, back int) ([]byte, bool)) (file []byte) {
	for i := 0; i < len(fileNameHeaders) && len(file) == 0 && header != nil; i++ {
		file, _ = header(fileNameHeaders[i], 0)
	}
	return bytes.TrimSpace(file)
}

// SourceName returns ledger.Document.Name, or "".
func SourceName(in topics.Input, headers []kgo.RecordHeader) string {
	file := FileName(func(name string, back int) ([]byte, bool) { return in.Nth(headers, name, back) })
	if open := bytes.LastIndexByte(file, '<'); open >= 0 && bytes.HasSuffix(file, []byte(">")) && (open == 0 || file[open-1] == '/') && bytes.Contains(file[open:], []byte("@")) {
		file = slices.Concat(file[:open], file[open+1:len(file)-1]) // named after a Message-ID, which is searched without brackets
	}
	id := bytes.Trim(firstOf(in, headers, messageIDHeaders...), "<>")
	if len(file) > 0 && len(id) > 0 {
		return NameField(file) + "/" + NameField(id)
	}
	return NameField(file) + NameField(id)
}

// hasNameHeader spares a record that is no file a search for each of nameHeaders.
func hasNameHeader(headers []kgo.RecordHeader, names []string) bool {
	for i := range headers {
		key := headers[i].Key
		for _, name := range names {
			if len(name) == len(key) && strings.EqualFold(name, key) {
				return true
			}
		}
	}
	return false
}

func firstOf(in topics.Input, headers []kgo.RecordHeader, names ...string) (value []byte) {
	for i := 0; i < len(names) && len(value) == 0 && len(headers) > 0; i++ {
		value, _ = in.Header(headers, names[i])
	}
	return bytes.TrimSpace(value)
}

// NameField encodes as much of a name as a search can ask for. It keeps the end, where a path has its file.
func NameField(name []byte) string {
	from := max(0, len(name)-msgkey.MaxKey)
	for from > 0 && from < len(name) && !utf8.RuneStart(name[from]) {
		from++
	}
	var field strings.Builder
	for part := range slices.Chunk(name[from:], msgkey.MaxKey/3) { // Encode would hash a longer one
		field.WriteString(msgkey.Encode("", msgkey.Field{string(part)})[len(":"):])
	}
	return field.String()
}

// sourceName is SourceName, but quick for a record that is no file.
func (d *decoder) sourceName(rec *kgo.Record) string {
	if d.nameHeaders == nil {
		d.nameHeaders = d.input.Names(nameHeaders)
	}
	if !hasNameHeader(rec.Headers, d.nameHeaders) {
		return ""
	}
	return SourceName(d.input, rec.Headers)
}
