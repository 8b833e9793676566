package container

import (
	"bytes"
	"slices"

	"dedupledger/internal/payload/split"
	"dedupledger/topics/msgkey"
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
	if batch.Messages < 2 && batch.Len() == 0 {
		return edi
	}

	cut := Cutting{Batch: batch, Held: edi.Held, Package: edi.Code == ""}
	cut.Unpacked = !bytes.Equal(c.Items[0].Content, value)
	if len(c.Items) > 1 && c.count(Attachment) > 0 {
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

	c.markDocuments(r.IsDocument)
	var members []split.Member
	for i := range c.Items {
		if it := &c.Items[i]; it.Kind == Document {
			members = append(members, split.Member{Content: it.Content, Whole: firstGiven(it.sent, it.Content)})
		}
	}
	return split.Join(members, func(file []byte) *split.Batch { return r.readBatch(file, lenient) })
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
