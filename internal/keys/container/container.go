// Package container takes documents out of their wrappers: compression, signatures, PDF, MIME, XML
// envelopes, ZIP and tar. Inspect opens them all, and README.md has the rules.
//
// All limits count bytes or objects, never time: a redelivered record must get the same
// verdict on any machine. No signature is verified and nothing is decrypted.
package container

import (
	"bytes"
	"io"
	"slices"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/xmlspan"
)

const (
	maxUnpacked = 32 << 20 // bytes, of all containers of a record
	maxNesting  = 4
)

// Opened is what the containers of a value hold.
type Opened struct {
	// Content is the innermost content that was reached, or nil. With a Code it is no document.
	Content []byte
	Code    msgkey.Code
	// Refused means that another copy may give a document. A transport key must not stand in
	// then, or both copies would pass.
	Refused bool
	// Attachments is a digest of the other files in a PDF, and Pages one of its pages. Each is
	// nil if there is nothing that counts.
	Attachments, Pages []byte

	wrappers   []string // around Content, as in Place
	inPDF      bool     // Content was embedded in a PDF
	onlyPacked bool     // the container is only compression, so a split leaves it out
	otherData  bool     // a PDF without an invoice embeds a file that may be a document
}

// Open unpacks a value. The result is zero for one that is no container.
func Open(value []byte) Opened { return Frozen().open(value) }

func (r Reader) open(value []byte) Opened {
	if openerOf(value) == nil {
		return Opened{}
	}
	return openWithin(value, r.budgetFor(value))
}

func openWithin(value []byte, b *budget) Opened {
	open := openerOf(value)
	var reached Opened
	for range maxNesting {
		o := open(value, b)
		o.Attachments, o.Pages = append(reached.Attachments, o.Attachments...), append(reached.Pages, o.Pages...)
		o.inPDF = o.inPDF || reached.inPDF
		if o.Code != "" {
			o.Content = reached.Content
			o.wrappers = reached.wrappers
			return o
		}
		o.wrappers = slices.Concat(reached.wrappers, []string{singleName(value)})
		if open = openerOf(o.Content); open == nil {
			return o
		}
		value, reached = o.Content, o
	}
	return refused(msgkey.ContainerTooDeep)
}

// Is reports whether Inspect may try to unpack a value.
func Is(value []byte) bool {
	if root, isXML := xmlspan.Root(value); isXML && mentionsAppHdr(value, root) {
		return true
	}
	return openerOf(value) != nil || Reader{}.IsArchive(value) || bytes.Contains(value, []byte("BinaryContent")) ||
		hasPrefix(value, "From ") || msgkey.Sniff(value) == msgkey.FormatMIME
}

func refused(code msgkey.Code) Opened { return Opened{Code: code, Refused: true} }

// opener opens one container.
type opener func(value []byte, b *budget) Opened

// openerOf runs for every record, so it looks only at the first bytes.
func openerOf(value []byte) opener {
	if hasPrefix(value, gzipStart) {
		return openGzip
	}
	if cmsType(value) != nil {
		return openP7M
	}
	switch text := withoutLead(value); {
	case hasPrefix(text, "%PDF-"):
		return openPDF
	case isEncodedP7M(text):
		return openEncodedP7M
	case smimeBody(text) != nil:
		return openSMIME
	}
	return nil
}

const (
	blanks  = " \t\r\n\f\x00"
	maxLead = 64
)

// withoutLead drops a byte order mark and a few blanks.
func withoutLead(value []byte) []byte {
	value = bytes.TrimPrefix(value, []byte("\xEF\xBB\xBF"))
	for n := 0; n < maxLead && len(value) > 0 && (value[0] == ' ' || value[0] == '\t' || value[0] == '\r' || value[0] == '\n'); n++ {
		value = value[1:]
	}
	return value
}

// isPadding reports that data has only blanks and Ctrl-Z, the end mark of old systems.
func isPadding(data []byte) bool { return len(bytes.TrimLeft(data, blanks+"\x1A")) == 0 }

func hasPrefix(data []byte, prefix string) bool {
	return len(data) >= len(prefix) && string(data[:len(prefix)]) == prefix
}

// budget is what the containers of one record may still cost.
type budget struct {
	version msgkey.Version // decides what is opened
	reader  Reader         // knows which attachments of a PDF are documents

	unpacked int
	// packed bounds the input of decompression by the record's size. Deflate can be slow
	// without any output, and a small outer gzip could hold much of that.
	packed int
	// pdfWork counts the bytes that were parsed or unpacked under the limits that each PDF has for itself.
	pdfWork int
}

func newBudget(value []byte) *budget {
	return &budget{unpacked: maxUnpacked, packed: 2*len(value) + 1<<20}
}

func (r Reader) budgetFor(value []byte) *budget {
	b := newBudget(value)
	b.version = r.Version()
	b.reader = r
	return b
}

// charge accounts for compressed input.
func (b *budget) charge(packed int) msgkey.Code {
	if b.packed -= packed; b.packed < 0 {
		return msgkey.ContainerTooComplex
	}
	return ""
}

// unpack appends what r gives. broken is the code for an error of r.
func (b *budget) unpack(to *bytes.Buffer, r io.Reader, broken msgkey.Code) msgkey.Code {
	n, err := to.ReadFrom(io.LimitReader(r, int64(b.unpacked)+1))
	switch b.unpacked -= int(n); {
	case b.unpacked < 0:
		return msgkey.ContainerTooLarge
	case err != nil:
		return broken
	}
	return ""
}
