package msgkey

import (
	"bytes"
	"strconv"
)

// Visitor receives the fields of a document from Walk. Its arguments are UTF-8, and valid only during the call.
type Visitor interface {
	// Enter opens an element, an attribute ("@id"), a member or an item ("0"). The root of JSON has
	// no name, and only the root of XML has a namespace. False skips the field, and its Leave.
	Enter(name, namespace []byte) bool
	// Text gives the open field's value, perhaps in several pieces.
	Text(text []byte)
	Leave()
}

// Walk reads XML or JSON, and looks through an SBDH or SOAP envelope. It reports false for any other
// value, for a malformed one, and if the visitor skips the root.
func Walk(value []byte, v Visitor) bool {
	if len(value) == 0 || alphanumeric(value[0]) {
		return false
	}

	switch p := bodyPayload(value); {
	case p.utf16:
		return false
	case p.format == FormatXML:
		x := xmlVisit{walker: newWalker(p.data, uncheckedSteps, XMLNotWellFormed), visitor: v}
		x.external = true
		return x.run()
	case p.format == FormatJSON:
		if !v.Enter(nil, nil) || !validJSON(p.data) {
			return false
		}
		visitJSON(p.data, v)
		v.Leave()
		return true
	}
	return false
}

// xmlVisit is the state of Walk in XML.
type xmlVisit struct {
	*walker
	visitor Visitor
	entered int  // open elements that the visitor has entered
	skipped int  // open elements that it does not see
	found   bool // it has entered a root
	buffer  []byte
}

func (x *xmlVisit) run() bool {
	for {
		start := x.at
		if x.text() != "" {
			return false
		}
		if x.at == len(x.data) {
			return x.complete && x.found
		}

		if x.visible() && x.at > start {
			x.buffer = x.charset.appendDecoded(x.buffer[:0], x.data[start:x.at])
			x.visitor.Text(x.buffer)
		}
		if x.at+1 == len(x.data) || !x.tag() {
			return false
		}
	}
}

func (x *xmlVisit) visible() bool { return x.entered > 0 && x.skipped == 0 }

// tag reads the markup at the position.
func (x *xmlVisit) tag() bool {
	start := x.at
	switch x.data[start+1] {
	case '?':
		return x.instruction() == ""
	case '!':
		if x.declaration() != "" {
			return false
		}
		if text, is := bytes.CutPrefix(x.data[start:x.at], []byte("<![CDATA[")); is && x.visible() {
			x.buffer = x.charset.append(x.buffer[:0], text[:len(text)-len("]]>")])
			x.visitor.Text(x.buffer)
		}
		return true
	case '/':
		_, code := x.endTag()
		x.leave()
		return code == ""
	}

	if _, code := x.startTag(); code != "" || !x.enter() {
		return false
	}
	if x.emptied {
		x.emptied = false
		x.pop()
		x.leave()
	}
	return true
}

// enter offers the element that has just opened. It reports false if the visitor skips a root.
func (x *xmlVisit) enter() bool {
	if x.skipped > 0 {
		x.skipped++
		return true
	}

	name := x.open[len(x.open)-1].name
	colon := bytes.IndexByte(name, ':')
	x.buffer = x.charset.append(x.buffer[:0], name[colon+1:])

	var space []byte
	if x.entered == 0 {
		space = spaceOf(x.walker, name[:max(colon, 0)])
		switch outerRole(asWrapper, string(head(space, len(wsSecurity))), string(x.buffer)) {
		case asWrapper:
			return true
		case asSkipped, asSOAPHeader:
			x.skipped++
			return true
		default:
			x.found = true
		}
	}

	if !x.visitor.Enter(x.buffer, space) {
		x.skipped++
		return x.entered > 0
	}
	x.entered++
	x.visitAttributes()
	return true
}

func (x *xmlVisit) visitAttributes() {
	for i := range x.attrs {
		a := &x.attrs[i]
		x.buffer = x.charset.append(append(x.buffer[:0], '@'), a.name[a.colon+1:])
		if a.declares() || !x.visitor.Enter(x.buffer, nil) {
			continue
		}

		x.buffer = x.charset.appendDecoded(x.buffer[:0], a.value)
		x.visitor.Text(x.buffer)
		x.visitor.Leave()
	}
}

func (x *xmlVisit) leave() {
	if x.skipped > 0 {
		x.skipped--
	} else if x.entered > 0 {
		x.entered--
		x.visitor.Leave()
	}
}

// visitJSON visits the valid value that starts data, and returns what follows it.
func visitJSON(data []byte, v Visitor) []byte {
	opening := data[0]
	if opening != '{' && opening != '[' {
		end := valueEnd(data)
		if opening == '"' {
			v.Text(unquoted(data[:end]))
		} else if opening != 'n' {
			v.Text(data[:end])
		}
		return data[end:]
	}

	var name []byte
	data = skipBlanks(data[1:])
	for i := int64(0); data[0] != '}' && data[0] != ']'; i++ {
		if opening == '{' {
			end := stringEnd(data)
			name = unquoted(data[:end])
			data = skipBlanks(skipBlanks(data[end:])[len(":"):])
		} else {
			name = strconv.AppendInt(name[:0], i, 10)
		}

		if v.Enter(name, nil) {
			data = visitJSON(data, v)
			v.Leave()
		} else {
			data = data[valueEnd(data):]
		}
		data = skipComma(data)
	}
	return data[1:]
}

// unquoted returns the text of a JSON string, or nothing if it has a lone surrogate.
func unquoted(quoted []byte) []byte {
	if bytes.IndexByte(quoted, '\\') < 0 {
		return quoted[1 : len(quoted)-1]
	}
	text, _ := unquote(quoted)
	return []byte(text)
}
