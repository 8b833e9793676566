package container

import (
	"bytes"
	"slices"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/xmlspan"
)

// An ISO 20022 message may follow its business application header. Each bank or network chooses
// the elements around the two:
//
//	<BizMsg> <AppHdr>…</AppHdr> <Document>…</Document> </BizMsg>
//	<DataPDU> <Header>…</Header> <Body> <AppHdr>…</AppHdr> <Document>…</Document> </Body> </DataPDU>

// transmissionElements describe only the transmission, in SWIFT's DataPDU and in a business file (head.002).
var transmissionElements = []string{"AppHdr", "Revision", "Header", "LAU", "PyldDesc"}

const maxAppHdrLevels = 5 // of elements around a message

func mentionsAppHdr(data []byte, root xmlspan.Element) bool {
	const look = 8 << 10
	return bytes.Contains(data[root.Inner:min(len(data), root.Inner+look)], []byte("AppHdr"))
}

// appHdrEnvelope collects what such a file holds. An element that it does not know is an attachment,
// so that a change in it is noticed.
type appHdrEnvelope struct {
	*walker

	data       []byte
	files      []Item
	hasMessage bool // of a built-in type
}

// openAppHdr leaves a file closed unless it has a pain or camt message. A declared type may read any other by its root.
func (w *walker) openAppHdr(it Item, depth int) msgkey.Code {
	root, isXML := xmlspan.Root(it.Content)
	if w.budget.version < msgkey.Version7 || !isXML || !mentionsAppHdr(it.Content, root) {
		return notThisWrapper
	}

	e := appHdrEnvelope{walker: w, data: it.Content}
	switch code := e.collect([]xmlspan.Element{root}); {
	case !e.hasMessage:
		return notThisWrapper
	case code != "":
		return code
	}

	w.opened(AppHdr, len(it.Content), len(e.files))
	if len(e.files) == 1 {
		it.Kind = Attachment
		it.sent = firstGiven(it.sent, it.Content)
		it.envelope = nil
		it.Content = e.files[0].Content
		e.files[0] = it
	}
	for _, file := range e.files {
		w.visit(file, nil, depth)
	}
	return ""
}

// collect reads the children of an element. ancestors starts with that element, and ends with the root.
func (e *appHdrEnvelope) collect(ancestors []xmlspan.Element) msgkey.Code {
	children, code := e.children(e.data, ancestors[0], len(ancestors) == 1)
	for i := 0; i < len(children) && code == ""; i++ {
		child := children[i]
		holdsMessage := !child.Is("Document") && hasDocumentElement(e.data[child.Inner:child.End])
		switch {
		case holdsMessage && len(ancestors) < maxAppHdrLevels:
			code = e.collect(slices.Concat([]xmlspan.Element{child}, ancestors))
		case slices.ContainsFunc(transmissionElements, child.Is):
		case i > 0 && children[i-1].Is("AppHdr"):
			code = e.add(child, children[i-1].Start, ancestors)
		default:
			code = e.add(child, child.Start, ancestors)
		}
	}
	return code
}

func hasDocumentElement(text []byte) bool {
	text = text[:max(bytes.LastIndexByte(text, '<'), 0)] // without the end tag around it
	return bytes.Contains(text, []byte("</Document>")) || bytes.Contains(text, []byte(":Document>"))
}

// add takes an element. A split leaves it in its ancestors, and with its AppHdr, which begins at from.
func (e *appHdrEnvelope) add(element xmlspan.Element, from int, ancestors []xmlspan.Element) msgkey.Code {
	const tagCost = 32 // as in visitElements
	var before, after []byte
	for _, ancestor := range ancestors {
		before = slices.Concat(e.data[ancestor.Start:ancestor.Inner], before)
		after = slices.Concat(after, []byte("</"), ancestor.Name, []byte(">"))
	}

	e.scanLeft -= tagCost * len(before)
	switch {
	case e.scanLeft < 0:
		return msgkey.ContainerTooComplex
	case len(e.files) >= e.filesLeft:
		return msgkey.ContainerTooManyFiles
	}

	file := Item{
		Content: standalone(e.data, element, ancestors...),
		sent:    slices.Concat(xmlDeclaration(e.data), before, e.data[from:element.End], after),
	}
	e.files = append(e.files, file)
	e.hasMessage = e.hasMessage || element.Is("Document") && Frozen().ReadType(file.Content) != nil
	return ""
}
