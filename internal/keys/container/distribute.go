package container

import (
	"cmp"
	"slices"
	"strings"

	"dedupledger/internal/keys/split"
	"dedupledger/topics/msgkey"
)

// This file has the rules of key version 7 for the other files in a package of several documents.

// member is a file as its package has it. The record itself is the outermost one.
type member struct {
	file     []byte
	path     string // as in Place
	named    bool   // the end of path is its own name
	parent   *member
	children []*member

	// What it is or holds; see markMembers.
	hasDocument, hasAttachment, hasFault bool
	item                                 *Item // nil for a package that was opened
}

// name has no folder, and is never "..", so a consumer may use it as a path.
func (m *member) name() string {
	if m == nil || !m.named {
		return ""
	}
	_, name := splitPath(m.path)
	return strings.TrimRight(name, ".")
}

// asFile returns content under the member's name, or under the fallback.
func (m *member) asFile(content []byte, fallback string) split.NamedFile {
	return split.NamedFile{Name: cmp.Or(m.name(), fallback), Content: content}
}

// whole is a document as its part has it: without gzip, but in its own PDF, signature or SBDH.
func (it *Item) whole() []byte { return firstGiven(it.sent, it.Content) }

// markMembers notes what each member holds, and returns the outermost.
func (c *Contents) markMembers() (root *member) {
	for i := range c.Items {
		it := &c.Items[i]
		it.member.item = it
		for m := it.member; m != nil; m = m.parent {
			m.hasDocument = m.hasDocument || it.Kind == Document || it.Kind == SecondForm
			isAttachedMail := it.Kind == MailText && m != it.member && m.named
			m.hasAttachment = m.hasAttachment || it.Kind == Attachment || isAttachedMail
			m.hasFault = m.hasFault || it.Code != ""
			root = m
		}
	}
	return root
}

// distribute gives each file that is no document to the part that it is named after, or else a part
// of its own. documents are the items that batch was joined from.
func (r Reader) distribute(c *Contents, documents []*Item, batch *split.Batch) {
	others := c.markMembers().others()
	d := distributor{batch: batch}

	for part := range batch.Len() {
		it := documents[batch.Member(part)]
		if batch.Refusal(part) != "" {
			continue
		}

		folder, name := splitPath(it.Path)
		if pdf := it.secondForm; pdf != nil {
			batch.Attach(part, pdf.member.asFile(pdf.whole(), "invoice.pdf"))
			d.names.add(stemOf(pdf.member.name()), folder, part)
		}
		if len(others) > 0 {
			d.names.add(stemOf(name), folder, part)
			d.names.add(r.numberOf(batch.Content(part)), folder, part)
		}
	}

	d.place(others)
}

// others returns the outermost files in m that hold no document.
func (m *member) others() (files []*member) {
	for _, child := range m.children {
		isLevel := !child.named && child.item == nil // such as multipart/related
		switch {
		case child.hasDocument, isLevel:
			files = append(files, child.others()...)
		case child.hasAttachment, child.named:
			files = append(files, child)
		}
	}
	return files
}

type distributor struct {
	batch *split.Batch
	names nameIndex
}

func (d *distributor) place(files []*member) {
	for _, m := range files {
		file := m.asFile(m.file, "attachment")
		if !m.named { // without the gzip of AS4
			file.Content = m.item.whole()
		}

		switch part, isPaired := d.partOf(m); {
		case isPaired:
			d.batch.Attach(part, file)
		case d.holdsPaired(m): // such as a ZIP with the PDFs of all invoices
			d.place(m.others())
		case m.hasAttachment: // a detached signature or an empty archive has none
			d.batch.AddBeside(file)
		}
	}
}

// partOf pairs no unreadable file, because it would take its document to dead-letter.
func (d *distributor) partOf(m *member) (part int, ok bool) {
	if m.hasFault {
		return 0, false
	}
	folder, _ := splitPath(m.path)
	return d.names.find(m.name(), folder)
}

func (d *distributor) holdsPaired(m *member) bool {
	return !m.hasFault && slices.ContainsFunc(m.others(), func(inner *member) bool {
		_, isPaired := d.partOf(inner)
		return isPaired
	})
}

// pastLimits returns a code if several files of a package are past its limits. As records of their
// own, each would get those limits anew.
func (c *Contents) pastLimits() msgkey.Code {
	var first msgkey.Code
	for i := range c.Items {
		code := c.Items[i].Code
		if !strings.HasPrefix(string(code), "container.too_") {
			continue
		}
		if first != "" {
			return first
		}
		first = code
	}
	return ""
}
