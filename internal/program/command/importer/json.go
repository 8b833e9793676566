package importer

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"unicode/utf8"
)

// Starts of a JSON file, and of one whose objects are not one per line.
var (
	jsonStart   = regexp.MustCompile(`^\s*(\{|\[\s*[{\]])`)
	streamStart = regexp.MustCompile(`^\s*(\[|\{[ \t]*[\r\n])`)
)

// jsonRecords reads JSON objects.
type jsonRecords struct {
	object func() ([]byte, error)
	ignore func(member string)
}

func (j jsonRecords) next() (f fields, err error) {
	text, err := j.object()
	if err != nil {
		return f, err
	}
	if !utf8.Valid(text) {
		return f, recordError("not UTF-8: percent-encode other bytes of a key as %XX")
	}
	var members map[string]any
	if err := json.Unmarshal(text, &members); err != nil {
		return f, recordError("not one JSON object: " + err.Error())
	}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		value, isText := members[name].(string)
		number, isNumber := members[name].(float64)
		switch column := columnOf(name); {
		case column == "":
			j.ignore(name)
		case isText:
			f.set(column, value)
		case column == columnFirst && isNumber:
			f.First = strconv.FormatFloat(number, 'f', -1, 64) // a float64 keeps the microseconds of a Unix time
		case members[name] != nil:
			return f, recordError(column + " must be a string")
		}
	}
	return f, nil
}

// objectStream splits an array, or a series of indented objects, into objects. Unlike
// json.Decoder it bounds their size and counts lines.
type objectStream struct {
	*source
	arrays int // open ones
	text   []byte
}

var errTruncatedJSON = errors.New("the JSON ends too early: is the file truncated?")

func (s *objectStream) object() ([]byte, error) {
	for {
		c, err := s.readByte()
		switch {
		case errors.Is(err, io.EOF) && s.arrays > 0:
			return nil, errTruncatedJSON
		case err != nil:
			return nil, readError(err)
		case c == '{':
			return s.rest()
		case c == '[':
			s.arrays++
		case c == ']':
			s.arrays--
		case bytes.IndexByte([]byte(", \t\r\n"), c) < 0:
			return nil, fmt.Errorf("line %d: expected a JSON object, found %q", s.line, c)
		}
	}
}

// rest reads an object after its opening brace.
func (s *objectStream) rest() ([]byte, error) {
	s.text = append(s.text[:0], '{')
	for depth, quoted, escaped := 1, false, false; depth > 0; {
		c, err := s.readByte()
		switch {
		case errors.Is(err, io.EOF):
			return nil, errTruncatedJSON
		case err != nil:
			return nil, readError(err)
		case len(s.text) == maxLine:
			return nil, fmt.Errorf("line %d: an object is longer than %d bytes", s.line, maxLine)
		case escaped:
			escaped = false
		case c == '"':
			quoted = !quoted
		case quoted:
			escaped = c == '\\'
		case c == '{':
			depth++
		case c == '}':
			depth--
		}
		s.text = append(s.text, c)
	}
	return s.text, nil
}

func (s *objectStream) readByte() (byte, error) {
	c, err := s.in.ReadByte()
	if c == s.lineEnd {
		s.line++
	}
	return c, err
}
