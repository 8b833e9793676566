// Package receipts reads what partners answer: CONTRL, TA1, 997, 999 and MDN. Its errors
// quote nothing of the input.
package receipts

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// The kinds of receipt besides 997 and 999.
const (
	CONTRL = "CONTRL"
	TA1    = "TA1"
	MDN    = "MDN"
)

// Levels say how much a receipt confirms. A higher one may reject what a lower one accepted.
const (
	levelTransfer = iota + 1
	levelInterchange
	levelContent
)

// blanks may stand around interchanges and between segments.
const blanks = " \t\r\n\x00\x1a"

// Receipt is the answer to one interchange, functional group or AS2 message.
type Receipt struct {
	Kind string
	// Reference is the control number, GS01/GS06 without leading zeros, or the Message-ID
	// without angle brackets.
	Reference string
	// RejectCode is empty if the receipt is positive.
	RejectCode string
	Level      int
	subject    parties
}

// parties identifies who sent an interchange to whom.
type parties struct {
	sender, recipient string
	test              bool
}

// NamesGroup reports whether Reference is an X12 functional group.
func (r Receipt) NamesGroup() bool { return r.Kind == "997" || r.Kind == "999" }

// Answers reports whether the payload that begins with head went between the parties that
// the receipt names. A test receipt answers no production interchange.
func (r Receipt) Answers(head []byte) bool {
	if r.Kind == MDN {
		return true
	}
	sent, ok := edifactParties(trim(head))
	if r.Kind != CONTRL {
		sent, ok = x12Parties(trim(head))
	}
	return ok && sent.sender == r.subject.sender && sent.recipient == r.subject.recipient && (sent.test || !r.subject.test)
}

// Read returns all receipts of a file, or an error if any part of it is malformed.
func Read(file []byte) ([]Receipt, error) {
	file, _, err := transform.Bytes(unicode.BOMOverride(encoding.Nop.NewDecoder()), bytes.TrimPrefix(file, []byte("\ufeff")))
	if err != nil {
		return nil, errors.New("the file is not valid UTF-16")
	}
	data := trim(file)
	if data == "" {
		return nil, errors.New("the file is empty")
	}
	if readerOf(data) == nil {
		return readMDNFile(data)
	}
	var all []Receipt
	for n := 1; data != ""; n++ {
		read := readerOf(data)
		if read == nil {
			return nil, fmt.Errorf("interchange %d is followed by other text", n-1)
		}
		found, rest, err := read(data)
		if err != nil {
			return nil, fmt.Errorf("interchange %d: %w", n, err)
		}
		all, data = append(all, found...), strings.TrimLeft(rest, blanks+"\ufeff")
	}
	if len(all) == 0 {
		return nil, errors.New("the file has no CONTRL, TA1, 997 or 999")
	}
	return all, nil
}

func readerOf(data string) func(string) (found []Receipt, rest string, err error) {
	switch data[:min(3, len(data))] {
	case "ISA":
		return readX12
	case "UNA", "UNB":
		return readEDIFACT
	}
	return nil
}

func trim(data []byte) string { return strings.TrimLeft(string(data), blanks+"\ufeff") }

// segment is a tag and its elements. Of a composite, it holds the first component.
type segment []string

// at returns element n without padding, or "".
func (s segment) at(n int) string {
	if n >= len(s) {
		return ""
	}
	return strings.Trim(s[n], blanks)
}

var (
	printable = regexp.MustCompile(`^[!-~][ -~]{0,997}$`)
	notInCode = regexp.MustCompile(`[^a-z0-9_-]+`)
)

// code joins parts to a reject code, such as "ta1.022".
func code(parts ...string) string {
	var kept []string
	for _, part := range parts {
		if part = strings.Trim(notInCode.ReplaceAllString(strings.ToLower(part), "-"), "-"); part != "" {
			kept = append(kept, part)
		}
	}
	text := strings.Join(kept, ".")
	return text[:min(len(text), 64)]
}
