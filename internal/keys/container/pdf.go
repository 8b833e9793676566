package container

import (
	"bytes"
	"regexp"
	"slices"
	"strings"

	"github.com/ledongthuc/pdf"

	"dedupledger/internal/core/msgkey"
)

const (
	maxTreeDepth = 32
	endLook      = 1024 // how far from its end a PDF may have %%EOF
)

// These convert other costs to those of parsing a byte, for budget.pdfWork.
const (
	workPerEntry    = 16 // of a cross-reference table
	unpackedPerWork = 8
)

// invoiceRank orders the names that Factur-X, ZUGFeRD and Order-X give their attachment.
// An invoice may have its order attached. The rank of any other name is negative.
func invoiceRank(name string) int {
	switch strings.ToLower(name) {
	case "factur-x.xml", "zugferd-invoice.xml", "xrechnung.xml":
		return 0
	case "order-x.xml":
		return 1
	}
	return -1
}

// joinedPDF finds a file that starts where another ends.
var joinedPDF = regexp.MustCompile(`%%EOF[\s\x00\x1A\x{FEFF}]*%PDF-`)

func openPDF(value []byte, b *budget) Opened {
	data := withoutLead(value)
	if !isComplete(data) {
		return refused(msgkey.PDFBroken)
	}
	f := pdfFile{data: data, budget: b, lexed: maxLexed}
	if joinedPDF.Match(data) { // the offsets of the last file would be read in the first
		return Opened{Code: msgkey.PDFBroken, Refused: f.mayHaveAttachment()}
	}
	var found invoices
	invoice, code := f.invoice(&found)
	b.pdfWork += maxLexed - f.lexed + f.scanned + len(f.objects) + workPerEntry*f.entries
	if code == "" {
		o := Opened{Content: invoice, inPDF: true}
		o.Attachments, o.Pages = f.supplementsOf(found.catalog, found.streams, found.pagesCount || isPageTheInvoice(invoice))
		b.pdfWork += maxSupplementsLexed - f.lexed + (maxUnpacked-f.budget.unpacked)/unpackedPerWork
		return o
	}
	// Viewers repair much that is not read here. Without an attachment nothing is missed.
	return Opened{Code: code, Refused: code != msgkey.PDFNoInvoice && f.mayHaveAttachment(), otherData: found.otherData}
}

// IsCutPDF reports whether a PDF has lost its end.
func IsCutPDF(file []byte) bool { return !isComplete(file) }

// isComplete reports that data ends with a revision, and not within the next one.
func isComplete(data []byte) bool {
	data = bytes.TrimRight(data, blanks)
	end := data[max(0, len(data)-endLook):]
	_, after, ok := bytes.CutLast(end, []byte("%%EOF"))
	if !ok {
		return false
	}
	rest := bytes.TrimLeft(after, blanks)
	return len(rest) == 0 || (rest[0] < '0' || rest[0] > '9') && !bytes.Contains(rest, []byte("obj"))
}

// mayHaveAttachment looks for the dictionary of an embedded file's stream, which is never
// compressed or encrypted.
func (f *pdfFile) mayHaveAttachment() bool {
	if f.marked == nil {
		f.marked = new(slices.ContainsFunc([]string{"/EmbeddedFile", "#2Fxml", "#2fxml"}, func(mark string) bool { return bytes.Contains(f.data, []byte(mark)) }))
	}
	return *f.marked
}

// invoice returns the attached XML. The library reports most errors by a panic.
func (f *pdfFile) invoice(found *invoices) (xml []byte, code msgkey.Code) {
	defer func() {
		if recover() != nil {
			xml, code = nil, msgkey.PDFBroken
		}
		if f.lexed < 0 {
			xml, code = nil, msgkey.ContainerTooComplex
		}
	}()
	if found.catalog, code = f.catalog(); code != "" {
		return nil, code
	}
	eachEmbedded(found.catalog.Key("Names").Key("EmbeddedFiles"), 0, found.add)
	if len(found.streams) == 0 {
		eachAssociated(found.catalog, found.add)
	}
	if len(found.streams) == 0 && f.budget.version >= msgkey.Version7 {
		return f.documentByContent(found)
	}
	return f.only(found.streams)
}

// only returns the one content that all streams have.
func (f *pdfFile) only(streams []pdf.Value) (xml []byte, code msgkey.Code) {
	if len(streams) == 0 {
		return nil, msgkey.PDFNoInvoice
	}
	for i, s := range streams {
		content, code := f.content(s)
		switch {
		case code != "":
			return nil, code
		case len(content) == 0:
			return nil, msgkey.PDFBroken
		case i > 0 && !bytes.Equal(content, xml):
			if newer := newerSyntax(xml, content, len(streams)); newer != nil {
				return newer, ""
			}
			return nil, msgkey.PDFMultipleInvoices
		}
		xml = content
	}
	return xml, ""
}

// newerSyntax serves PDFs that hold one invoice twice, as ZUGFeRD 1 and as its successor.
// It returns nil for any other attachments.
func newerSyntax(a, b []byte, attachments int) []byte {
	isOld := func(xml []byte) bool {
		return bytes.Contains(xml, []byte("urn:ferd:CrossIndustryDocument:invoice:1p0"))
	}
	if attachments != 2 || isOld(a) == isOld(b) {
		return nil
	}
	chain, _ := msgkey.Options{Version: Since}.NewChain(msgkey.CII) // a known name
	first, code := chain.Extract(&msgkey.Message{Value: a})
	second, _ := chain.Extract(&msgkey.Message{Value: b})
	switch {
	case code != "" || first.Key != second.Key:
		return nil
	case isOld(a):
		return b
	}
	return a
}

// invoices collects the attachments of the best rank.
type invoices struct {
	catalog pdf.Value
	rank    int
	streams []pdf.Value

	otherData  bool // as in Opened
	pagesCount bool // see documentByContent
}

// dataFile matches the names of attachments that may be or hold a document.
var dataFile = regexp.MustCompile(`(?i)\.(xml|ubl|edi|x12|json|p7m|zip|gz|pdf|eml)$`)

// eachEmbedded visits a name tree. The limit on what the library reads ends a cycle.
func eachEmbedded(node pdf.Value, depth int, add func(spec pdf.Value, listed string)) {
	names, kids := node.Key("Names"), node.Key("Kids")
	for i := 0; i+1 < names.Len(); i += 2 {
		add(names.Index(i+1), names.Index(i).Text())
	}
	for i := 0; i < kids.Len() && depth < maxTreeDepth; i++ {
		eachEmbedded(kids.Index(i), depth+1, add)
	}
}

func eachAssociated(catalog pdf.Value, add func(spec pdf.Value, listed string)) {
	associated := catalog.Key("AF")
	for i := range associated.Len() {
		add(associated.Index(i), "")
	}
}

// add takes a file specification and its name in the tree.
func (v *invoices) add(spec pdf.Value, listed string) {
	rank := -1
	for _, name := range []string{spec.Key("UF").Text(), spec.Key("F").Text(), listed} {
		rank = max(rank, invoiceRank(name))
		v.otherData = v.otherData || rank < 0 && dataFile.MatchString(name)
	}
	if rank < 0 || len(v.streams) > 0 && rank > v.rank {
		return
	}
	if rank < v.rank {
		v.streams = nil
	}
	v.rank, v.streams = rank, append(v.streams, streamOf(spec))
}

func streamOf(spec pdf.Value) pdf.Value {
	files := spec.Key("EF")
	if stream := files.Key("F"); !stream.IsNull() {
		return stream
	}
	return files.Key("UF")
}
