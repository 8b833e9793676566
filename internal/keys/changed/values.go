package changed

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"errors"
	"io"
	"regexp"
	"strings"
	"unicode/utf8"
)

const (
	anyItem  = "*" // in a path: each item of an array
	maxDepth = 32  // bounds the length of paths
)

// Values holds a document's values by path. The items of an array share one, and so do XML
// elements of one name.
type Values map[string][]string

// ValuesOf returns nil for a document that is neither JSON nor XML.
func ValuesOf(document []byte) Values {
	if root := ParseJSON(document); root != nil {
		v := Values{}
		v.addJSON("", root, 0)
		return v
	}
	return xmlValues(document)
}

// ParseJSON returns an object or array, also behind a byte order mark or a Schema Registry
// frame, or nil. Its numbers are json.Number, and NaN and Infinity are null.
func ParseJSON(document []byte) any {
	const frame = 5
	if len(document) > frame && document[0] == 0 {
		document = document[frame:]
	}

	if bytes.Contains(document, []byte("NaN")) || bytes.Contains(document, []byte("Infinity")) {
		document = textOrNonFinite.ReplaceAllFunc(document, textOrNull)
	}

	var root any
	d := json.NewDecoder(bytes.NewReader(bytes.TrimPrefix(document, []byte("\ufeff"))))
	d.UseNumber()
	if d.Decode(&root) != nil {
		return nil
	}
	switch root.(type) {
	case map[string]any, []any:
		return root
	default:
		return nil
	}
}

var textOrNonFinite = regexp.MustCompile(`"(\\.|[^"\\])*"|NaN|-?Infinity`)

func textOrNull(token []byte) []byte {
	if token[0] == '"' {
		return token
	}
	return []byte("null")
}

// Child returns the JSON pointer of an object's member.
func Child(pointer, name string) string {
	return pointer + "/" + strings.ReplaceAll(strings.ReplaceAll(name, "~", "~0"), "/", "~1")
}

func (v Values) addJSON(path string, value any, depth int) {
	if depth > maxDepth {
		return
	}

	switch value := value.(type) {
	case map[string]any:
		for name, member := range value {
			if name != anyItem { // hash_ignore cannot name it
				v.addJSON(Child(path, name), member, depth+1)
			}
		}
	case []any:
		for _, item := range value {
			v.addJSON(path+"/"+anyItem, item, depth+1)
		}
	case string:
		v[path] = append(v[path], value)
	default:
		literal, _ := json.Marshal(value) // a number, a boolean or null
		v[path] = append(v[path], string(literal))
	}
}

// xmlValues goes by local names, from the document inside any envelope, as hash_ignore does.
func xmlValues(document []byte) Values {
	d := xml.NewDecoder(bytes.NewReader(asUTF8(document)))
	d.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil }

	v := Values{}
	open := []string{""} // the paths of the open elements; an envelope has ""
	for len(open) <= maxDepth {
		token, err := d.Token()
		if errors.Is(err, io.EOF) && len(v) > 0 {
			return v
		} else if err != nil {
			return nil
		}

		path := open[len(open)-1]
		switch token := token.(type) {
		case xml.StartElement:
			if path == "" && isTransportHeader(token.Name) {
				_ = d.Skip() // the next token has the error too
				continue
			}
			open = append(open, v.addElement(path, token))
		case xml.EndElement:
			open = open[:len(open)-1]
		case xml.CharData:
			if text := bytes.TrimSpace(token); len(text) > 0 && path != "" {
				v[path] = append(v[path], string(text))
			}
		}
	}
	return nil
}

// addElement adds an element's attributes, and returns its path.
func (v Values) addElement(parent string, e xml.StartElement) string {
	if parent == "" && isEnvelope(e.Name) {
		return ""
	}

	path := parent + "/" + e.Name.Local
	for _, a := range e.Attr {
		if a.Name.Space != "xmlns" && a.Name.Local != "xmlns" {
			attribute := path + "/@" + a.Name.Local
			v[attribute] = append(v[attribute], a.Value)
		}
	}
	return path
}

func isEnvelope(name xml.Name) bool {
	isSOAP := name.Space == "http://schemas.xmlsoap.org/soap/envelope/" || name.Space == "http://www.w3.org/2003/05/soap-envelope"
	return isSOAP || name.Local == "StandardBusinessDocument"
}

// isTransportHeader reports whether an element of an envelope is one that no hash covers.
func isTransportHeader(name xml.Name) bool {
	return name.Local == "StandardBusinessDocumentHeader" || name.Local == "Security" || name.Local == "Messaging" ||
		strings.HasSuffix(name.Space, "/addressing")
}

// asUTF8 reads any other encoding as Latin-1, which keeps different values apart.
func asUTF8(document []byte) []byte {
	if utf8.Valid(document) {
		return document
	}

	var text []byte
	for _, b := range document {
		text = utf8.AppendRune(text, rune(b))
	}
	return text
}
