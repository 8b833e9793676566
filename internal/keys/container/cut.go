package container

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/split"
)

// Cutting says how a file is split.
type Cutting struct {
	*split.Batch

	// Code is that of a container which is damaged, past a limit or cannot be split.
	Code msgkey.Code
	// Closed says why Cut cannot see into a file. The filter decides on it, because it may have a transport ID.
	Closed msgkey.Code
	// Unpacked means that the parts were taken out of a container.
	Unpacked bool
	// Held is the size of what was read, in bytes.
	Held int
	// Package means that CutEDI leaves the file whole, while Cut finds several documents in it.
	Package bool
	// TwoForms means that an invoice is there both as XML and in a PDF.
	TwoForms bool

	content []byte // as Reader.content returns it
}

// CutEDI splits only EDIFACT and X12, as key versions before 6 and flows without the preset do.
func CutEDI(value []byte, header split.Lookup, lenient bool) Cutting {
	return Frozen().cutEDI(value, header, lenient)
}

func (r Reader) cutEDI(value []byte, header split.Lookup, lenient bool) Cutting {
	content, code := r.content(value, header)
	return Cutting{
		Batch: split.Read(content, lenient), Code: code,
		Unpacked: !bytes.Equal(content, value), Held: len(content), content: content,
	}
}

// Cut also splits IDoc packets, and every package in which Inspect finds several documents.
func (r Reader) Cut(value []byte, header split.Lookup, lenient bool) Cutting {
	if r.isBareXML(value) {
		return Cutting{Batch: &split.Batch{}, Held: len(value)}
	}

	edi := r.cutEDI(value, header, lenient)
	switch {
	case r.IsArchive(edi.content):
		edi.Batch = &split.Batch{} // a stored member can look like EDI after a mailbox's lines
	case edi.Code == split.CodeAttachments: // they may be a mail's text, or documents too
	case edi.Code != "", edi.Messages > 0, edi.Fault != nil, hasPrefix(withoutLead(edi.content), "%PDF-"):
		if r.v7() && edi.Unpacked && hasSeveral(edi.Batch) && !hasPrefix(value, gzipStart) {
			before, _ := Frozen().content(value, header)
			edi.Package = !bytes.Equal(before, edi.content) // as in compressed AS2
		}
		return edi
	}

	outer := r.OpenOuter(&msgkey.Message{Value: edi.content, Header: header})
	c := r.walk(&outer)
	if code := c.Items[0].Code; len(c.Items) == 1 && code != msgkey.EmptyPayload {
		edi.Closed = code
	}
	if len(c.Wrappers) > 0 {
		edi.Held = c.size()
	}

	batch := r.batchOf(&c, lenient)
	edi.TwoForms = r.v7() && c.count(SecondForm) > 0
	if !hasSeveral(batch) {
		if r.v7() && edi.Code == split.CodeAttachments { // the MIME around them is damaged
			edi.Code = cmp.Or(c.fault(), msgkey.MIMEBroken)
		}
		return edi
	}

	cut := Cutting{Batch: batch, Held: edi.Held, Package: edi.Code == "", TwoForms: edi.TwoForms}
	cut.Unpacked = !bytes.Equal(c.Items[0].Content, value)
	if r.v7() {
		cut.Code = c.pastLimits()
	} else if len(c.Items) > 1 && c.count(Attachment) > 0 {
		cut.Code = split.CodeAttachments
	}
	return cut
}

// Batch reads all that it can of a file's documents, for comparisons.
func (r Reader) Batch(value []byte) *split.Batch { return r.Cut(value, nil, true).Batch }

func (r Reader) batchOf(c *Contents, lenient bool) *split.Batch {
	if only := &c.Items[0]; len(c.Items) == 1 && only.Code == "" {
		return r.readBatch(only.Content, lenient)
	}

	r.markDocuments(c)
	var documents []*Item
	var members []split.Member
	for i := range c.Items {
		if it := &c.Items[i]; it.Kind == Document {
			documents = append(documents, it)
			members = append(members, split.Member{Name: it.partName(), Content: it.Content, Whole: it.whole()})
		}
	}

	batch := split.Join(members, func(file []byte) *split.Batch { return r.readBatch(file, lenient) })
	if r.v7() && hasSeveral(batch) && batch.Size() <= split.MaxBytes {
		r.distribute(c, documents, batch)
	}
	return batch
}

func hasSeveral(batch *split.Batch) bool { return batch.Messages > 1 || batch.Len() > 0 }

// partName is a document's name in the ZIP of a part.
func (it *Item) partName() string {
	return cmp.Or(strings.TrimSuffix(it.member.name(), ".gz"), "document")
}

// fault returns the code of the first item that has one.
func (c *Contents) fault() (code msgkey.Code) {
	for i := range c.Items {
		code = cmp.Or(code, c.Items[i].Code)
	}
	return code
}

// size counts a wrapper that could not be opened as if it had been unpacked up to the limit.
func (c *Contents) size() (n int) {
	if slices.ContainsFunc(c.Items, func(it Item) bool { return it.Code == msgkey.ContainerTooLarge }) {
		return maxUnpacked
	}
	for i := range c.Items {
		n += len(c.Items[i].Content) + len(c.Items[i].sent)
	}
	return n
}
