package container

import (
	"bytes"
	"slices"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/xmlspan"
)

// Finnish banks and operators put an ebXML SOAP envelope, the frame, before each Finvoice, and
// may join several such pairs in one file:
//
//	<Envelope>…</Envelope> <?xml …?><Finvoice>…</Finvoice> <Envelope>…</Envelope> <?xml …?><Finvoice>…

const ebXMLHeader = "ebxml-msg/schema/msg-header"

// isFramed reports whether a file goes on after its first frame, or should. Outside MIME, the
// document that a manifest names can only follow in the same file.
func (w *walker) isFramed(data []byte) bool {
	if !bytes.Contains(data[:min(len(data), maxTag)], []byte(ebXMLHeader)) {
		return false
	}
	frame, ok := firstDocument(data)
	namesDocument := bytes.Contains(frame, []byte("Manifest")) && !slices.Contains(w.Wrappers, MIME)
	return ok && (namesDocument || !xmlspan.EndsAt(data, len(frame)))
}

// openFramed adds the document behind each frame. A split leaves it with its frame.
func (w *walker) openFramed(data []byte, depth int) msgkey.Code {
	data = bytes.TrimRight(data, blanks+"\x00\x1A") // or EndsAt would read the padding once for each frame
	for !xmlspan.EndsAt(data, 0) {
		frame, hasFrame := firstDocument(data)
		document, hasDocument := firstDocument(data[len(frame):])
		if !hasFrame || !hasDocument || !isSOAP(frame) || isSOAP(document) {
			return msgkey.XMLNotWellFormed
		}

		pair := data[:len(frame)+len(document)]
		w.opened(SOAP, len(pair), 1)
		if w.filesLeft < 0 {
			return msgkey.ContainerTooManyFiles
		}

		w.visit(Item{Content: bytes.TrimLeft(document, blanks), sent: bytes.TrimLeft(pair, blanks)}, nil, depth)
		data = data[len(pair):]
	}
	return ""
}

// firstDocument returns data up to the end of its first root element.
func firstDocument(data []byte) ([]byte, bool) {
	start := 0
	root, ok := xmlspan.Root(data)
	if root.Is("!DOCTYPE") { // as in Finvoice 1
		start = root.Inner
		root, ok = xmlspan.Root(data[start:])
	}
	if !ok {
		return nil, false
	}

	const maxChildren = 100_000 // a Finvoice has one for each invoice row
	_, end, ok := xmlspan.Children(data[start:], root, maxChildren)
	return data[:start+end], ok
}
