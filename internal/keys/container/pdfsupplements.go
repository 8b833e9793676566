package container

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"hash"
	"regexp"
	"slices"

	"github.com/ledongthuc/pdf"
)

const maxSupplementsLexed = 32 << 20 // the library reads 4 KiB for each reference that it follows

// pageProfiles finds the profiles MINIMUM and BASIC WL. Their XML has no invoice lines, so
// the page is the invoice.
var pageProfiles = regexp.MustCompile(`(?i)^[^>]*>\s*<[^>]*>\s*[^<]*:(minimum|basicwl)\s*<`)

func isPageTheInvoice(xml []byte) bool {
	_, rest, _ := bytes.Cut(xml, []byte("GuidelineSpecifiedDocumentContextParameter"))
	parameter, _, _ := bytes.Cut(rest, []byte("GuidelineSpecifiedDocumentContextParameter"))
	return pageProfiles.Match(parameter[:min(len(parameter), 4<<10)])
}

// supplements is what a PDF holds beside its invoice.
type supplements struct {
	*pdfFile

	streams map[int][sha256.Size]byte // by offset; pages share fonts and images
}

// supplementsOf returns digests of the other attachments and, where they count, of the pages.
// It has limits of its own, because it must not decide whether the file gets a key. If it
// cannot read them, every byte of the file counts.
func (f *pdfFile) supplementsOf(catalog pdf.Value, invoices []pdf.Value, pagesCount bool) (attachments, pages []byte) {
	f.budget, f.lexed = newBudget(f.data), maxSupplementsLexed
	defer func() {
		if recover() != nil || f.lexed < 0 {
			whole := sha256.Sum256(f.data)
			attachments, pages = nil, whole[:]
		}
	}()

	files := embeddedStreams(catalog)
	pagesCount = pagesCount || f.opened.hasName("/FileAttachment") // a file pinned to a page
	if !pagesCount && len(files) == 1 && f.raw(files[0]) != nil {  // only the invoice, with a length that fits
		return nil, nil
	}

	s := supplements{pdfFile: f, streams: map[int][sha256.Size]byte{}}
	attachments = s.attachments(files, invoices)
	if pagesCount {
		h := sha256.New()
		s.write(h, catalog.Key("Pages"), "Kids", 0)
		pages = h.Sum(nil)
	}
	return attachments, pages
}

// embeddedStreams lists the attached files, each once.
func embeddedStreams(catalog pdf.Value) (files []pdf.Value) {
	seen := map[int]bool{}
	add := func(spec pdf.Value, _ string) {
		stream := streamOf(spec)
		if stream.Kind() != pdf.Stream {
			return
		}
		if at := offsetOf(stream); !seen[at] {
			seen[at] = true
			files = append(files, stream)
		}
	}
	eachEmbedded(catalog.Key("Names").Key("EmbeddedFiles"), 0, add)
	eachAssociated(catalog, add)
	return files
}

// attachments hashes their contents, whatever their names and order.
func (s *supplements) attachments(files, invoices []pdf.Value) []byte {
	var sums []string
	for _, stream := range files {
		sum := s.sumOf(stream)
		if !slices.ContainsFunc(invoices, func(invoice pdf.Value) bool { return s.sumOf(invoice) == sum }) {
			sums = append(sums, string(sum[:]))
		}
	}
	if len(sums) == 0 {
		return nil
	}
	slices.Sort(sums)
	sum := sha256.Sum256(fmt.Append(nil, slices.Compact(sums)))
	return sum[:]
}

// sumOf hashes the content of a stream, or the stored bytes of one such as JPEG.
func (s *supplements) sumOf(stream pdf.Value) [sha256.Size]byte {
	at := offsetOf(stream)
	sum, known := s.streams[at]
	if known {
		return sum
	}
	content := s.raw(stream)
	if isDeflated(stream.Key("Filter")) && stream.Key("DecodeParms").IsNull() && len(content) > 0 {
		if unpacked, code := s.content(stream); code == "" {
			content = unpacked
		}
	}
	if s.lexed -= len(content) / 8; content == nil && stream.Key("Length").Int64() != 0 { // streams may overlap
		s.lexed = -1
	}
	s.streams[at] = sha256.Sum256(content)
	return s.streams[at]
}

// write describes an object and all that it refers to, without object numbers. under is
// the name of the entry that holds it.
func (s *supplements) write(h hash.Hash, v pdf.Value, under string, depth int) {
	if s.lexed -= 16; s.lexed < 0 || depth > maxTreeDepth {
		s.lexed = -1
		return
	}
	switch kind := v.Kind(); {
	case kind == pdf.Array:
		_, _ = fmt.Fprintf(h, "[%d ", v.Len()) // a hash returns no error
		for i := range v.Len() {
			s.write(h, v.Index(i), under, depth+1)
		}
	case kind != pdf.Dict && kind != pdf.Stream:
		_, _ = fmt.Fprintf(h, "%d%q%q ", kind, v.String(), v.RawString())
	case under == "Kids" || v.Key("Type").Name() != "Page": // else it is the target of a link
		for _, name := range v.Keys() {
			if isDrawn(name) {
				_, _ = fmt.Fprintf(h, "%q", name)
				s.write(h, v.Key(name), name, depth+1)
			}
		}
		if _, _ = h.Write([]byte(">>")); kind == pdf.Stream {
			sum := s.sumOf(v)
			_, _ = h.Write(sum[:])
		}
	}
}

// isDrawn is false for entries that lead back, or that say when and how a file was written.
func isDrawn(name string) bool {
	switch name {
	case "Parent", "Popup", "B", "Metadata", "PieceInfo", "LastModified", "M", "CreationDate", "ModDate", "NM",
		"StructParent", "StructParents", "Length", "Filter", "DL":
		return false
	}
	return true
}
