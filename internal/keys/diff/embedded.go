package diff

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"hash"
	"regexp"
	"slices"
	"strings"

	"dedupledger/internal/core/edi"
)

// In characters of base64. Shorter runs, and those with shorter lines, may be text.
const minEmbedded, minEncodedLine = 512, 60

// embeddedPrefix starts the text that stands for an embedded file.
const embeddedPrefix = "(file of "

var mimeStart = regexp.MustCompile(`^(?i:([!-9;-~]+:.*\n([ \t].*\n)*)*content-type:)`)

// withoutFiles replaces each value in base64 with the file's size and checksum. It gives up, and
// returns content, once the rest exceeds maxBytes.
func withoutFiles(content []byte) []byte {
	found := syntaxOf(content)
	isEDI := found != "" && !mimeStart.Match(content[:min(len(content), maxHead)])
	if isEDI && found == edi.EDIFACT { // its separator + is a character of base64
		return content
	}
	var out []byte
	copied := 0
	for at := 1; at < len(content); at++ {
		if len(out)+at-copied > maxBytes {
			return content
		}
		closers := closersAfter(content[:at], isEDI)
		if closers == "" {
			continue
		}
		run := content[at:]
		run = run[:scanBase64(run, !isEDI, func([]byte) {})]
		end := at + len(run)
		if len(run) >= minEmbedded && (end == len(content) || strings.IndexByte(closers, content[end]) >= 0) {
			if file := describeFile(run); file != "" {
				out, copied = append(append(out, content[copied:at]...), file...), end
			}
		}
		at = end
	}
	if copied == 0 {
		return content
	}
	return append(out, content[copied:]...)
}

// closersAfter returns the bytes that can end a value which starts after head, or "" if none starts.
func closersAfter(head []byte, isEDI bool) string {
	switch last := head[len(head)-1]; {
	case isEDI && strings.IndexByte("^|*", last) >= 0:
		return "^|*~\r\n"
	case strings.IndexByte(`>["`, last) >= 0, last == ',' && bytes.HasSuffix(head, []byte("base64,")):
		return `<]"`
	case last == '\n' && (bytes.HasSuffix(head, []byte("\n\n")) || bytes.HasSuffix(head, []byte("\n\r\n"))):
		return "-" // a MIME part
	}
	return ""
}

// escapes are how XML and JSON writers spell line breaks, and characters of base64.
var escapes = [][2]string{
	{"\n", ""},
	{"\r", ""},
	{" ", ""},
	{"\t", ""},
	{`\n`, ""},
	{`\r`, ""},
	{"&#13;", ""},
	{"&#10;", ""},
	{"&#xD;", ""},
	{"&#xd;", ""},
	{"&#xA;", ""},
	{"&#xa;", ""},
	{`\/`, "/"},
	{`\u002B`, "+"},
	{`\u002b`, "+"},
	{`\u003D`, "="},
	{`\u003d`, "="},
	{"&#43;", "+"},
}

// isBase64 is a table, because branches on random bytes make a scan several times slower.
var isBase64 = func() (is [256]bool) {
	for c := range byte('z' + 1) {
		is[c] = isLetter(c) || isDigit(c) || c == '+' || c == '/' || c == '='
	}
	return is
}()

// scanBase64 returns the length of the base64 that starts text, and passes its characters to emit.
func scanBase64(text []byte, wraps bool, emit func([]byte)) (at int) {
	line, wasLast := 0, false
	for {
		from := at
		for at < len(text) && !wasLast && isBase64[text[at]] {
			at++
		}
		emit(text[from:at])
		line += at - from
		i := slices.IndexFunc(escapes, func(e [2]string) bool { return bytes.HasPrefix(text[at:], []byte(e[0])) })
		if i < 0 || !wraps {
			return at
		}
		if at += len(escapes[i][0]); escapes[i][1] == "" {
			line, wasLast = 0, wasLast || line > 0 && line < minEncodedLine
		} else {
			emit([]byte(escapes[i][1]))
			line++
		}
	}
}

// describeFile returns "" unless run is valid base64. Its short last line could be a word of text.
func describeFile(run []byte) string {
	f := fileHash{sum: sha256.New()}
	scanBase64(run, true, f.write)
	f.flush(bytes.TrimRight(f.encoded, "="))
	if f.invalid || f.size < minEmbedded/2 || len(ibans(string(run[len(run)-2*minEncodedLine:]))) > 0 {
		return ""
	}
	return fmt.Sprintf("%s%d bytes, SHA-256 %x)", embeddedPrefix, f.size, f.sum.Sum(nil))
}

// fileHash decodes base64 block by block, so that a file of 30 MB needs no second copy.
type fileHash struct {
	sum              hash.Hash
	encoded, decoded []byte
	size             int
	invalid          bool
}

func (f *fileHash) write(text []byte) {
	const block = 4096
	for len(text) > 0 {
		if len(f.encoded) == block {
			f.flush(f.encoded)
		}
		n := min(len(text), block-len(f.encoded))
		f.encoded, text = append(f.encoded, text[:n]...), text[n:]
	}
}

func (f *fileHash) flush(encoded []byte) {
	var err error
	f.decoded, err = base64.RawStdEncoding.Strict().AppendDecode(f.decoded[:0], encoded)
	f.sum.Write(f.decoded)
	f.encoded, f.size, f.invalid = f.encoded[:0], f.size+len(f.decoded), f.invalid || err != nil
}

// fileName finds the name of the embedded file at the end of a path, in an attribute or beside it.
func fileName(path []step) string {
	for _, s := range slices.Backward(path[max(0, len(path)-2):]) {
		for _, n := range s.children {
			if slices.Contains([]string{"filename", "fileName", "file_name", "NomeAttachment"}, n.name) {
				return shorten(n.value, maxName)
			}
		}
	}
	return ""
}
