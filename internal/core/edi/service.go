// Package edi splits EDI into segments and values. It knows the encoding, and nothing of the messages.
// Keys and hashes are made with [Service], so its results must never change. [Segments] builds on it
// for readers that must also take damaged files.
package edi

import (
	"bytes"
	"iter"
	"slices"
	"strings"
)

// Service holds the separators of an interchange, which ISO 9735 calls service characters. The release
// character escapes the byte after it: by default, FTX+1?+1' has the one value 1+1.
type Service struct {
	Component, Element, Release, Terminator byte

	Releases bool // there is a release character (before version 4 it may be absent)
	Advised  bool // they come from a UNA

	// CR and LF are dropped everywhere unless they are separators. That includes values, because
	// a file that is wrapped at 80 columns can break inside its control number.
	dropCR, dropLF bool
}

const (
	// UNALength is "UNA" and six service characters.
	UNALength = 9
	// Padding may follow the last segment: white space, NUL and Ctrl-Z, the end-of-file mark of old systems.
	Padding = leadingBlanks + "\x1A"

	leadingBlanks = " \t\r\n\x00"
)

// LevelA is the default without a UNA.
func LevelA() Service {
	return Service{
		Component: ':', Element: '+', Release: '?', Terminator: '\'',
		Releases: true, dropCR: true, dropLF: true,
	}
}

// LevelB has the separators IS1, IS3 and IS4, and no release character.
func LevelB() Service {
	return Service{Component: byte(EndComponent), Element: byte(EndElement), Terminator: byte(EndSegment), dropCR: true, dropLF: true}
}

// ReadUNA reads a service string advice such as UNA:+.? ' and returns the data after it. Without one it
// returns the default.
// The decimal mark and the repetition separator do not matter for the key.
func ReadUNA(data []byte) (Service, []byte, bool) {
	if !bytes.HasPrefix(data, []byte("UNA")) {
		return LevelA(), data, true
	}
	if len(data) < UNALength {
		return Service{}, nil, false
	}
	s := Service{
		Component: data[3], Element: data[4], Release: data[6], Terminator: data[8],
		Releases: data[6] != ' ', Advised: true,
	}
	if !s.valid() {
		return Service{}, nil, false
	}
	s.dropCR, s.dropLF = !s.Active('\r'), !s.Active('\n')
	return s, bytes.TrimLeft(data[UNALength:], leadingBlanks), true
}

func (s *Service) valid() bool {
	if s.Component == s.Element || s.Component == s.Terminator || s.Element == s.Terminator {
		return false
	}
	for _, c := range [...]byte{s.Component, s.Element, s.Terminator} {
		isRelease := s.Releases && c == s.Release
		if c == ' ' || alphanumeric(c) || isRelease {
			return false
		}
	}
	return !alphanumeric(s.Release)
}

// Active reports whether c is a service character.
func (s *Service) Active(c byte) bool {
	return c == s.Component || c == s.Element || c == s.Terminator || (s.Releases && c == s.Release)
}

// Dropped reports whether c is a line break that means nothing.
func (s *Service) Dropped(c byte) bool {
	return (c == '\n' && s.dropLF) || (c == '\r' && s.dropCR)
}

// Ending is the kind of separator that ends a component.
type Ending uint8

// Their values are the separators of level B.
const (
	EndComponent Ending = 0x1F
	EndElement   Ending = 0x1D
	EndSegment   Ending = 0x1C
)

// Next appends one component to dst, without release characters and line breaks. ok is false if
// the data ends before the component's separator.
func (s *Service) Next(data, dst []byte) (value, rest []byte, end Ending, ok bool) {
	released := false
	for i, b := range data {
		switch {
		case s.Dropped(b):
			// Even right after a release character, because lines are wrapped last.
			continue
		case released:
			released = false
		case s.Releases && b == s.Release:
			released = true
			continue
		case b == s.Component:
			return dst, data[i+1:], EndComponent, true
		case b == s.Element:
			return dst, data[i+1:], EndElement, true
		case b == s.Terminator:
			return dst, data[i+1:], EndSegment, true
		}
		if len(dst) == cap(dst) { // append alone would copy a long value more often
			dst = append(make([]byte, 0, 2*len(dst)+1), dst...)
		}
		dst = append(dst, b)
	}
	return nil, nil, EndSegment, false
}

// Tag reads the three bytes of a segment's tag; fewer leave zeros.
func (s *Service) Tag(data []byte) (tag [3]byte, rest []byte) {
	n := 0
	for i, b := range data {
		if s.Dropped(b) {
			continue
		}
		tag[n] = b
		if n++; n == len(tag) {
			return tag, data[i+1:]
		}
	}
	return tag, nil
}

// SegmentEnd finds the terminator of the segment that data begins with.
func (s *Service) SegmentEnd(data []byte) (int, bool) {
	for from := 0; ; {
		i := bytes.IndexByte(data[from:], s.Terminator)
		if i < 0 {
			return 0, false
		}
		i += from
		if !s.Released(data[:i]) {
			return i, true
		}
		from = i + 1
	}
}

// Released reports whether the byte after data is escaped, that is whether data ends in an odd
// number of release characters. It never looks back past the previous terminator, so scanning a
// file stays linear.
func (s *Service) Released(data []byte) bool {
	if !s.Releases {
		return false
	}
	odd := false
	for _, b := range slices.Backward(data) {
		switch {
		case s.Dropped(b):
		case b == s.Release:
			odd = !odd
		default:
			return odd
		}
	}
	return odd
}

// SkipBlanks skips white space between segments.
func (s *Service) SkipBlanks(data []byte) []byte { return s.Skip(data, " \t\r\n") }

// Skip removes the leading bytes that are among blanks, unless they are separators.
func (s *Service) Skip(data []byte, blanks string) []byte {
	for len(data) > 0 && data[0] <= ' ' && strings.IndexByte(blanks, data[0]) >= 0 && !s.Active(data[0]) {
		data = data[1:]
	}
	return data
}

// ReadWrappedUNA is ReadUNA for an interchange that can start anywhere in a wrapped line.
func ReadWrappedUNA(data []byte) (Service, []byte, bool) {
	at := bytes.IndexAny(head(data, UNALength), "\r\n")
	if at < 0 {
		return ReadUNA(data)
	}
	// In a complete UNA, the line break is itself a separator.
	if StartsWithUNA(data) && (at == UNALength-1 || data[UNALength-1] > ' ') {
		return ReadUNA(data)
	}

	// Join the two lines.
	rest := bytes.TrimLeft(data[at:], "\r\n")
	una := append(bytes.Clone(data[:at]), head(rest, UNALength-at)...)
	if !hasPrefix(una, "UNA") {
		return ReadUNA(data)
	}
	s, _, ok := ReadUNA(una)
	return s, bytes.TrimLeft(rest[len(una)-at:], leadingBlanks), ok
}

// StartsWithUNA tells a UNA from a word that begins like one.
func StartsWithUNA(data []byte) bool {
	return hasPrefix(data, "UNA") && len(data) > UNALength && hasPrefix(bytes.TrimLeft(data[UNALength:], " \t\r\n"), "UNB")
}

// Segments yields the complete segments with their tags, and consumes them from *data. Inside the
// loop, and after a break, *data starts with the current segment.
func (s *Service) Segments(data *[]byte) iter.Seq2[[3]byte, []byte] {
	return func(yield func([3]byte, []byte) bool) {
		for {
			*data = s.SkipBlanks(*data)
			end, ok := s.SegmentEnd(*data)
			if tag, _ := s.Tag(*data); !ok || !yield(tag, (*data)[:end+1]) {
				return
			}
			*data = (*data)[end+1:]
		}
	}
}

// Place is the position of a component in its segment. Both numbers count from 0, and the tag is element 0.
type Place struct {
	Element, Position int
	End               Ending
}

// Values yields the complete components of the first segment. Each is valid until the next.
func (s *Service) Values(data []byte) iter.Seq2[Place, []byte] {
	return func(yield func(Place, []byte) bool) {
		var at Place
		var ok bool
		for value := make([]byte, 0, 64); at.End != EndSegment; {
			value, data, at.End, ok = s.Next(data, value[:0])
			if !ok || !yield(at, value) {
				return
			}
			at.Position++
			if at.End == EndElement {
				at.Element, at.Position = at.Element+1, 0
			}
		}
	}
}

func alphanumeric(c byte) bool {
	const lowerCase = 0x20
	return ('a' <= c|lowerCase && c|lowerCase <= 'z') || ('0' <= c && c <= '9')
}

func hasPrefix(data []byte, prefix string) bool { return string(head(data, len(prefix))) == prefix }

func head(data []byte, n int) []byte { return data[:min(len(data), n)] }
