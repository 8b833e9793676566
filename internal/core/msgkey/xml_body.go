package msgkey

import (
	"bufio"
	"io"
)

// role says how an element counts in the canonical form of XML, which is hashed. The order matters:
// the tags of the roles before asSkipped are written, and those from asWrapper on are envelopes.
type role uint8

const (
	asContent     role = iota
	asCXML             // the root of cXML
	asCXMLHeader       // its Header
	asIDocControl      // the control record of an IDoc
	asTime             // the time of creation, which is masked
	asSkipped          // left out with all that it holds
	asWrapper          // an envelope: only its tags are left out
	asSOAPHeader       // a wrapper too
)

// xmlSelection decides which elements and attributes a form leaves out.
type xmlSelection struct {
	ignored                  ignored
	envelopes                bool // are left out
	compact, timeless, masks bool // as in Mode
	open                     []selected
	blanks                   []byte // text that waits for the next element: it goes if that does
	content                  bool   // something was written
}

// selected is an open element, whose role says whether it is written for the hash.
type selected struct {
	role  role
	paths pathSet
	depth int // in the document, whose root has 1; 0 for a wrapper
}

// inner is the innermost open element. The document itself counts as a wrapper.
func (s *xmlSelection) inner() selected {
	if len(s.open) == 0 {
		return selected{role: asWrapper}
	}
	return s.open[len(s.open)-1]
}

// enter opens an element and reports whether its tags are written.
func (s *xmlSelection) enter(w *walker, name []byte, colon int) bool {
	parent := s.inner()
	e := selected{role: asSkipped}
	if parent.role != asSkipped {
		e = s.child(w, parent, name, colon)
	}
	s.open = append(s.open, e)
	return e.role < asSkipped
}

// leave closes an element and reports whether its tags are written.
func (s *xmlSelection) leave() bool {
	e := s.inner()
	s.open = s.open[:len(s.open)-1]
	return e.role < asSkipped
}

// child finds the role of an element. name[colon+1:] is its local name.
func (s *xmlSelection) child(w *walker, parent selected, name []byte, colon int) selected {
	e := selected{depth: parent.depth + 1}
	if s.envelopes && parent.role >= asWrapper {
		prefix := name[:max(colon, 0)]
		space := head(spaceOf(w, prefix), len(wsSecurity)+1) // enough to tell it from the longest known one
		e.role = outerRole(parent.role, string(space), string(name[colon+1:]))
	} else if s.envelopes {
		e.role = innerRole(parent.role, name[colon+1:])
	}
	if e.role >= asSkipped {
		return selected{role: e.role}
	}
	if parent.depth == 0 {
		parent.paths = s.ignored.all()
	}

	var isIgnored bool
	e.paths, isIgnored = s.follow(parent, name, colon, "")
	isTime := s.timeless && isCreationTime(e.depth, name[colon+1:])
	switch {
	case isIgnored && parent.depth > 0: // the root stays: /id is meant for JSON, and must not empty a document <id>
		e.role = asSkipped
	case isTime && s.masks:
		e.role = asTime
	case isTime:
		e.role = asSkipped
	}
	return e
}

// follow matches a name, with and without its prefix, against the ignored paths. It returns those
// that go on below it, and whether one ends at it. mark is "@" for an attribute.
func (s *xmlSelection) follow(parent selected, name []byte, colon int, mark string) (pathSet, bool) {
	if parent.paths == 0 {
		return 0, false
	}
	var room [64]byte
	local, skip := s.ignored.step(parent.paths, parent.depth, append(append(room[:0], mark...), name[colon+1:]...), mark == "")
	full, skipFull := s.ignored.step(parent.paths, parent.depth, append(append(room[:0], mark...), name...), false)
	return local | full, skip || skipFull
}

// keeps reports whether an attribute of the innermost element is written.
func (s *xmlSelection) keeps(a *attribute) bool {
	e := s.inner()
	if e.role == asCXML && (string(a.name) == "payloadID" || string(a.name) == "timestamp") {
		return false
	}
	_, skip := s.follow(e, a.name, a.colon, "@")
	return !skip
}

// Namespaces of the SOAP headers that describe a transmission.
const (
	wsSecurity       = "http://docs.oasis-open.org/wss/2004/01/oasis-200401-wss-wssecurity-secext-1.0.xsd"
	wsAddressing     = "http://www.w3.org/2005/08/addressing"
	wsAddressing2004 = "http://schemas.xmlsoap.org/ws/2004/08/addressing"
)

func isTransportNamespace(space string) bool {
	return space == ebms || space == wsSecurity || space == wsAddressing || space == wsAddressing2004
}

// outerRole is the role of an element that only wrappers enclose.
func outerRole(parent role, space, local string) role {
	soap := space == soap11 || space == soap12
	switch {
	case space == sbdhSpace && local == sbdhRoot, soap && (local == "Envelope" || local == "Body"):
		return asWrapper
	case soap && local == "Header":
		return asSOAPHeader
	case space == sbdhSpace && local == "StandardBusinessDocumentHeader":
		return asSkipped
	case parent == asSOAPHeader && isTransportNamespace(space):
		return asSkipped
	case space == "" && local == "cXML":
		return asCXML
	}
	return asContent
}

// innerRole is the role of an element within a document.
func innerRole(parent role, local []byte) role {
	switch name := string(local); {
	case parent == asCXML && name == "Header":
		return asCXMLHeader
	case parent == asCXMLHeader && (name == "Sender" || name == "Path"): // the last hop and the route
		return asSkipped
	case name == idocControl || name == idocControl+"_U":
		return asIDocControl
	case parent == asIDocControl:
		switch name {
		case "DOCNUM", "STATUS", "CREDAT", "CRETIM", "REFINT", "REFGRP", "REFMES", "ARCKEY", "SERIAL":
			return asSkipped
		}
	}
	return asContent
}

// isBareEnvelope reports a well-formed envelope without a document, as AS4 sends one.
func isBareEnvelope(data []byte) bool {
	c := canonicalXML{Writer: bufio.NewWriterSize(io.Discard, 512), envelopes: true}
	return c.read(data) && !c.content
}

func isBlank(text []byte) bool { return len(skipBlanks(text)) == 0 }
