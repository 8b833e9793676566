package container

import (
	"cmp"
	"slices"
	"strings"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/split"
)

// This file places the other files in a package of several documents, from key version 7.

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

// folder returns the folders and named packages around the member, as in "march.zip/4711/", or "".
// It is as safe as name. Of a long one it keeps the end.
func (m *member) folder() (folder string) {
	full := m.path
	if !m.named { // it has the path of its package
		full += "/"
	}

	for _, name := range slices.Backward(folderNames(full)) {
		if len(name)+len(folder) >= maxName {
			break
		}
		folder = name + "/" + folder
	}
	return folder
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

// distribute gives each file that is no document to the part that it belongs to, or else a part of
// its own. documents are the items that batch was joined from.
func (r Reader) distribute(c *Contents, documents []*Item, batch *split.Batch) {
	for part := range batch.Len() {
		pdf := documents[batch.Member(part)].secondForm
		if pdf != nil && batch.Refusal(part) == "" {
			batch.Attach(part, pdf.member.asFile(pdf.whole(), "invoice.pdf"))
		}
	}

	others := c.markMembers().others()
	if len(others) == 0 {
		return
	}

	d := distributor{batch: batch, pairs: r.newPairing(), namesFolders: r.v8()}
	for part := range batch.Len() {
		d.pairs.add(r.labelsOf(documents[batch.Member(part)], batch, part))
	}
	d.place(others)
}

func (r Reader) newPairing() pairing {
	switch {
	case !r.v8():
		return &namePairing{}
	case r.keepsOldPairs != nil:
		return mixedPairing{old: &namePairing{}, today: newFolderPairing(), keepsOld: r.keepsOldPairs}
	}
	return newFolderPairing()
}

// labelsOf describes a part that was cut from the item.
func (r Reader) labelsOf(it *Item, batch *split.Batch, part int) labeled {
	if batch.Refusal(part) != "" {
		return labeled{part: refusedPart, member: it.member}
	}

	_, name := splitPath(it.Path)
	d := labeled{part: part, member: it.member, stems: []string{stemOf(name)}, number: r.numberOf(batch.Content(part))}
	if pdf := it.secondForm; pdf != nil {
		d.stems = append(d.stems, stemOf(pdf.member.name()))
	}
	return d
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
	batch        *split.Batch
	pairs        pairing
	namesFolders bool
}

func (d *distributor) place(files []*member) {
	for _, m := range files {
		part, isPaired := d.namedAfter(m)
		if !isPaired && d.holdsNamed(m) { // such as a ZIP with the PDFs of all invoices
			d.place(m.others())
			continue
		}
		if !isPaired && !m.hasAttachment { // a detached signature or an empty archive
			continue
		}
		if !isPaired && !m.hasFault {
			part, isPaired = d.pairs.onlyNeighbor(m)
		}

		if isPaired {
			d.batch.Attach(part, d.fileOf(m))
		} else {
			d.batch.AddBeside(d.fileOf(m))
		}
	}
}

func (d *distributor) fileOf(m *member) split.NamedFile {
	file := m.asFile(m.file, "attachment")
	if !m.named { // without the gzip of AS4
		file.Content = m.item.whole()
	}
	if d.namesFolders {
		file.Folder = m.folder()
	}
	return file
}

// namedAfter pairs no unreadable file, because it would take its document to dead-letter.
func (d *distributor) namedAfter(m *member) (part int, ok bool) {
	if m.hasFault {
		return 0, false
	}
	return d.pairs.namedAfter(m)
}

// holdsNamed reports whether m is a package with a file that is named after a document.
func (d *distributor) holdsNamed(m *member) bool {
	return !m.hasFault && slices.ContainsFunc(m.others(), func(inner *member) bool {
		_, isPaired := d.namedAfter(inner)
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
