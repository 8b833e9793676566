package container

import (
	"bytes"
	"slices"

	"dedupledger/internal/payload/split"
	"dedupledger/internal/payload/xmlspan"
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

	content []byte // as Content returns it
}

// CutEDI splits only EDIFACT and X12, as key versions before 6 and flows without the preset do.
func CutEDI(value []byte, header split.Lookup, lenient bool) Cutting {
	content, code := Content(value, header)
	return Cutting{
		Batch: split.Read(content, lenient), Code: code,
		Unpacked: !bytes.Equal(content, value), Held: len(content), content: content,
	}
}

// Cut also splits IDoc packets, and every package in which Inspect finds several documents.
func Cut(value []byte, header split.Lookup, lenient bool, isDocument func([]byte) bool) Cutting {
	if isBareXML(value) {
		return Cutting{Batch: &split.Batch{}, Held: len(value)}
	}

	edi := CutEDI(value, header, lenient)
	switch {
	case IsZIP(edi.content):
		edi.Batch = &split.Batch{} // a stored member can look like EDI after a mailbox's lines
	case edi.Code == split.CodeAttachments: // they may be a mail's text, or documents too
	case edi.Code != "", edi.Messages > 0, edi.Fault != nil, hasPrefix(withoutLead(edi.content), "%PDF-"):
		return edi
	}

	outer := OpenOuter(&msgkey.Message{Value: edi.content, Header: header})
	c := outer.walk()
	if code := c.Items[0].Code; len(c.Items) == 1 && code != msgkey.EmptyPayload {
		edi.Closed = code
	}
	if len(c.Wrappers) > 0 {
		edi.Held = c.size()
	}

	batch := c.batch(lenient, isDocument)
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

// isBareXML tells by its start that a value is neither an envelope nor a packet of IDocs.
func isBareXML(value []byte) bool {
	const look = 2 << 10
	root, isXML := xmlspan.Root(value)
	if !isXML || root.Is("StandardBusinessDocument") || root.Is("Envelope") {
		return false
	}
	return !bytes.Contains(value[root.Inner:min(len(value), root.Inner+look)], []byte("_DC40"))
}

// Batch reads the documents of a file without a flow's settings.
func Batch(value []byte) *split.Batch { return Cut(value, nil, true, WithTypes(nil)).Batch }

func (c *Contents) batch(lenient bool, isDocument func([]byte) bool) *split.Batch {
	if only := &c.Items[0]; len(c.Items) == 1 && only.Code == "" {
		return split.ReadAny(only.Content, lenient)
	}

	c.markDocuments(isDocument)
	var members []split.Member
	for i := range c.Items {
		if it := &c.Items[i]; it.Kind == Document {
			members = append(members, split.Member{Content: it.Content, Whole: firstGiven(it.sent, it.Content)})
		}
	}
	return split.Join(members, lenient)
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
