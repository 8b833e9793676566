// Package split cuts an EDIFACT or X12 file into interchanges of one message each. A part has
// the file's envelope with corrected counts, and the message's bytes as they were.
//
// Each interchange is split or refused by itself. Parts get new counts, so one that may be
// incomplete is refused: its parts would look sound.
//
// ReadAny also cuts IDoc packets, and Join makes one batch of the files in a package.
package split

import (
	"bytes"
	"cmp"
	"iter"
	"slices"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
)

// Limits of one file. Each part repeats the envelope, so parts can be far larger than their file.
const (
	MaxParts = 100_000
	MaxBytes = 128 << 20 // of all parts
)

// Reason codes of a file or interchange that goes to dead-letter whole.
const (
	CodeTooManyParts = "split.too_many_parts" // the file has more than 100,000 messages
	CodeTooLarge     = "split.too_large"      // the file or its parts exceed a size limit
	CodeRejected     = "split.rejected"       // the raw topic refused a part's size or timestamp
	CodeIncomplete   = "split.incomplete"     // a batch's envelope shows that messages may be missing
	CodeMalformed    = "split.malformed"      // a batch has text outside its messages, or a message without a trailer
	CodeSecured      = "split.secured"        // a batch has a signature over several messages, or a binary object
	CodeAttachments  = "split.attachments"    // before key version 7 or without the preset: a package holds several documents and another file. From version 7 a redrive splits it
)

// Codes lists the reason codes.
func Codes() []string {
	return []string{CodeTooManyParts, CodeTooLarge, CodeRejected, CodeIncomplete, CodeMalformed, CodeSecured, CodeAttachments}
}

// Advice is for a user whose records hold several messages.
const Advice = "A batch gets one verdict, so a document that is resent alone or in another batch passes again. " +
	"`dedup init --split` gives each document its own (docs/engineer/split-batches.md)."

// Batch is a file and the places of its parts.
type Batch struct {
	// Messages counts the messages that were read, also of a refused interchange.
	Messages int
	// Fault says why the first refused interchange cannot be split. It quotes nothing from the file.
	Fault error

	text             []byte
	wide             encoding.Encoding // of a file in UTF-16, whose text is UTF-8
	parts, documents []part
	cut              []cutInterchange
	members          [][]byte // the texts of a package, which has none of its own
	joined           []Member
	attached         map[int][]NamedFile // by part

	// Of the source of a part that is a whole member:
	content []byte // as in Member
	beside  string // its name, if it is no document
}

// cutInterchange is an interchange with several parts.
type cutInterchange struct {
	whole    part
	from, to int // in parts
}

// envelope is an interchange or a group. The count in its trailer is 1.
type envelope struct{ header, trailer []byte }

type part struct {
	source             *Batch // the member of a package that has its text, or nil
	interchange, group *envelope
	start, end         int
	repeat             int
	member             int // in Batch.joined
	refusal            string
}

// File reads a file, which must not change while the Batch is in use.
func File(value []byte) *Batch { return Read(value, false) }

// Read is like File. With lenient it also accepts an ISA that is not padded, and splits
// an interchange that may be incomplete.
func Read(value []byte, lenient bool) *Batch {
	b := &Batch{text: value}
	if wide := utf16Of(value); wide != nil {
		if text, err := wide.NewDecoder().Bytes(value); err == nil && !bytes.Contains(text, []byte("\uFFFD")) {
			b.text, b.wide = text, wide
		}
	}
	if b.scan(lenient); b.tooMany() { // the scan has stopped within an interchange
		b.Messages = max(b.Messages, len(b.parts))
	}
	return b
}

// utf16Of returns an encoding that keeps the byte order mark as a character, or nil.
func utf16Of(value []byte) encoding.Encoding {
	switch string(value[:min(len(value), 2)]) {
	case "\xFF\xFE":
		return unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)
	case "\xFE\xFF":
		return unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)
	}
	return nil
}

// Len returns the number of parts, or 0 if the file stays whole.
func (b *Batch) Len() int {
	if len(b.parts) < 2 || b.tooMany() {
		return 0
	}
	return len(b.parts)
}

// Part builds a part. The first is 0.
func (b *Batch) Part(i int) []byte {
	p := &b.parts[i]
	if len(b.attached[i]) == 0 {
		return b.build(p)
	}
	document := NamedFile{Name: b.joined[p.member].Name, Content: b.build(p)}
	return zipOf(append([]NamedFile{document}, b.attached[i]...))
}

// Refusal returns the reason code of a part that must not be delivered, or "".
func (b *Batch) Refusal(i int) string { return b.parts[i].refusal }

// Repeat returns how many earlier messages of a part's interchange have its references.
func (b *Batch) Repeat(i int) int { return b.parts[i].repeat }

func (b *Batch) tooMany() bool { return max(len(b.parts), len(b.documents)) > MaxParts }

// Interchanges yields those that are cut into several parts, unless the file has only one.
func (b *Batch) Interchanges() iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		for i, c := range b.cut {
			if c.to-c.from >= b.Len() || !yield(i, b.build(&c.whole)) {
				return
			}
		}
	}
}

// KeepWhole makes one part of each of these Interchanges, which must be in order.
func (b *Batch) KeepWhole(interchanges []int) {
	var parts []part
	moved := slices.Repeat([]int{-1}, len(b.parts))
	for from := 0; from < len(b.parts); {
		if len(interchanges) > 0 && b.cut[interchanges[0]].from == from {
			c := &b.cut[interchanges[0]]
			parts = append(parts, c.whole)
			from = c.to
			interchanges = interchanges[1:]
			continue
		}
		moved[from] = len(parts)
		parts = append(parts, b.parts[from])
		from++
	}

	b.parts = parts
	b.cut = nil
	b.moveAttached(moved)
}

func (b *Batch) build(p *part) []byte {
	pieces := b.pieces(p)
	text := slices.Concat(pieces[:]...)
	if wide := cmp.Or(p.source, b).wide; wide != nil {
		const mark = "\uFEFF"
		text, _ = wide.NewEncoder().Bytes(append([]byte(mark), bytes.TrimPrefix(text, []byte(mark))...)) // UTF-16 has every character
	}
	return text
}

func (b *Batch) pieces(p *part) [5][]byte {
	return [...][]byte{p.interchange.header, p.group.header, cmp.Or(p.source, b).text[p.start:p.end], p.group.trailer, p.interchange.trailer}
}

// Size returns the bytes of all parts; for UTF-16 and ZIP, an estimate.
func (b *Batch) Size() (n int64) {
	for i := range b.parts {
		p := &b.parts[i]
		width := int64(1)
		if cmp.Or(p.source, b).wide != nil {
			width = 2
		}
		for _, piece := range b.pieces(p) {
			n += width * int64(len(piece))
		}
		for _, file := range b.attached[i] {
			n += int64(len(file.Content))
		}
	}
	return n
}

// Refused returns the reason code of a file of which nothing is delivered, or "".
func (b *Batch) Refused() string {
	switch {
	case len(b.parts) == 1:
		return b.Refusal(0)
	case b.tooMany():
		return CodeTooManyParts
	case b.Len() > 0 && b.Size() > MaxBytes:
		return CodeTooLarge
	}
	return ""
}
