package container

import (
	"slices"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/split"
)

// Limits of all packages in one record.
const (
	maxFiles   = 10_000
	maxDepth   = 12       // a forwarded, signed mail with a ZIP of signed PDFs needs 9
	maxPDFWork = 12 << 20 // as budget.pdfWork
	maxScanned = 64 << 20 // bytes of nested MIME and envelopes, beyond four times the record
)

// The values of Contents.Wrappers.
const (
	ZIP    = "ZIP"
	TAR    = "TAR"
	MIME   = "MIME"
	SBDH   = "SBDH"
	SOAP   = "SOAP"
	AppHdr = "AppHdr"
)

// notThisWrapper is the code of a function that was given another format than its own.
const notThisWrapper = msgkey.KeyNotFound

// walker collects the items of one record.
type walker struct {
	Contents
	position

	budget    budget
	filesLeft int
	scanLeft  int
	encrypted bool // the ebMS header says so of the payloads
}

// walk goes on where OpenOuter has stopped.
func (r Reader) walk(o *Outer) Contents {
	raw := firstGiven(o.m.Container, o.m.Value)
	w := walker{budget: *r.budgetFor(raw), filesLeft: maxFiles, scanLeft: maxScanned + 4*len(raw)}

	root := Item{Place: o.Place(), Content: o.m.Value}
	w.next = root.Place
	root.enter(&o.first)
	header := o.m.Header
	last := &o.first
	if o.enclosed != nil {
		root.Content = o.enclosed.Value
		root.enter(&o.second)
		header = nil
		last = &o.second
	}

	if last.Code != "" {
		root.Code = last.fault()
		return Contents{Items: []Item{root}}
	}

	w.visit(root, header, 0)
	if len(w.Items) == 0 {
		root.Code = msgkey.EmptyPayload
		return Contents{Items: []Item{root}, HasLinks: w.HasLinks}
	}
	if w.encrypted {
		w.markCiphertext()
	}
	return w.Contents
}

// enter notes a container around the item, and what a PDF has beside it.
func (it *Item) enter(o *Opened) {
	it.Attachments = slices.Concat(it.Attachments, o.Attachments)
	it.Pages = slices.Concat(it.Pages, o.Pages)
	it.Packed = it.Packed || o.Content != nil
	it.inPDF = it.inPDF || o.inPDF
}

// fault is the Code of a container, unless that is a plain PDF.
func (o *Opened) fault() msgkey.Code {
	isPDF := o.Code == msgkey.PDFNoInvoice || o.Code == msgkey.PDFEncrypted || o.Code == msgkey.PDFBroken ||
		o.Code == msgkey.ContainerTooComplex || o.Code == msgkey.ContainerTooLarge
	if isPDF && !o.Refused && !o.otherData {
		return ""
	}
	return o.Code
}

// visit adds the items in a file. A wrapper that cannot be opened completely is one item.
func (w *walker) visit(it Item, header split.Lookup, depth int) {
	if isPadding(withoutLead(it.Content)) {
		return
	}

	outside := w.enter(&it)
	defer func() { w.position = outside }()

	before := len(w.Items)
	switch code := w.open(it, header, depth+1); code {
	case "":
		return
	case notThisWrapper:
		it.Code = closedCode(it.Content)
	default:
		it.Code = code
	}

	if it.Code != "" {
		it.Kind = Attachment
	}
	w.Items = append(w.Items[:before], it)
}

func (w *walker) open(it Item, header split.Lookup, depth int) msgkey.Code {
	switch {
	case depth > maxDepth:
		return msgkey.ContainerTooDeep
	case w.budget.unpacked < 0:
		return msgkey.ContainerTooLarge
	case w.budget.pdfWork > maxPDFWork, w.scanLeft < 0:
		return msgkey.ContainerTooComplex
	case IsZIP(it.Content):
		return w.openZIP(it.Content, depth)
	case w.budget.version < msgkey.Version7:
	case isMarkedZIP(it.Content):
		return w.openZIP(fromOffsetZero(it.Content), depth)
	case isTar(it.Content):
		return w.openTar(it.Content, depth)
	}

	if open := openerOf(it.Content); open != nil {
		return w.openSingle(it, open, depth)
	}
	if code := w.openEnvelope(it, depth); code != notThisWrapper {
		return code
	}
	if code := w.openAppHdr(it, depth); code != notThisWrapper {
		return code
	}
	return w.openMIME(it, header, depth)
}

// openSingle opens gzip, AS2's compression, a signature or a PDF.
func (w *walker) openSingle(it Item, open opener, depth int) msgkey.Code {
	it.Kind = Attachment
	switch o := open(it.Content, &w.budget); {
	case o.Code == msgkey.P7MDetached: // the signature of another file
	case o.Code != "":
		it.Code = o.fault()
		w.Items = append(w.Items, it)
	default:
		if !o.onlyPacked {
			it.sent = firstGiven(it.sent, it.Content)
		}
		w.descend(singleName(it.Content))
		it.Content = o.Content
		it.enter(&o)
		w.visit(it, nil, depth)
	}
	return ""
}

// opened accounts for a package and its files.
func (w *walker) opened(wrapper string, size, files int) {
	w.descend(wrapper)
	w.scanLeft -= size
	w.filesLeft -= files
	if !slices.Contains(w.Wrappers, wrapper) {
		w.Wrappers = append(w.Wrappers, wrapper)
	}
}
