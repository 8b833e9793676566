// Package receipts reads what partners answer: CONTRL, TA1, 997, 999 and MDN. Its errors
// quote nothing of the input.
package receipts

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"dedupledger/internal/core/edi"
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

var errNoHeader = errors.New("segment UNB or ISA is incomplete, or other text stands in its place")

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
	for seg := range edi.Segments(string(head)) {
		if tag, sent := seg.Element(0), partiesOf(seg); r.Kind != MDN && tag != "" {
			return (tag == "UNB") == (r.Kind == CONTRL) &&
				sent.sender == r.subject.sender && sent.recipient == r.subject.recipient && (sent.test || !r.subject.test)
		}
	}
	return r.Kind == MDN
}

// Read returns all receipts of a file, or an error if any part of it is malformed.
func Read(file []byte) ([]Receipt, error) {
	file, _, err := transform.Bytes(unicode.BOMOverride(encoding.Nop.NewDecoder()), bytes.TrimPrefix(file, []byte("\ufeff")))
	if err != nil {
		return nil, errors.New("the file is not valid UTF-16")
	}
	data := strings.TrimLeft(string(file), edi.Padding+"\ufeff")
	if data == "" {
		return nil, errors.New("the file is empty")
	}
	if syntax, _ := edi.Detect(data); syntax == "" && !slices.Contains([]string{"ISA", "UNA", "UNB"}, data[:min(3, len(data))]) {
		return readMDNFile(data)
	}
	return readInterchanges(data)
}

// interchange collects the receipts of a file, one interchange at a time.
type interchange struct {
	header *edi.Segment // UNB or ISA; nil after the trailer
	found  []Receipt
	open   *Receipt // the CONTRL that still lacks its UNT, or the 997 or 999 its AK9
}

func readInterchanges(data string) ([]Receipt, error) {
	var x interchange
	n := 0
	for seg := range edi.Segments(data) {
		var err error
		switch {
		case len(seg.Values) == 0:
		case x.header == nil && (!seg.Opens || seg.Syntax == edi.HL7 || seg.Syntax == edi.EDIFACT && seg.Element(5) == ""):
			n, err = n+1, errNoHeader
		case x.header == nil:
			n, x.header = n+1, seg
		case x.header.Syntax == edi.X12:
			err = x.takeX12(seg)
		default:
			err = x.takeEDIFACT(seg)
		}
		if err != nil {
			return nil, fmt.Errorf("interchange %d: %w", n, err)
		}
	}
	switch {
	case x.header != nil:
		trailer := map[string]string{edi.EDIFACT: "UNZ", edi.X12: "IEA"}[x.header.Syntax]
		return nil, fmt.Errorf("interchange %d: segment %s is missing, so the file is cut off", n, trailer)
	case n == 0:
		return nil, errNoHeader
	case len(x.found) == 0:
		return nil, errors.New("the file has no CONTRL, TA1, 997 or 999")
	}
	return x.found, nil
}

func partiesOf(header *edi.Segment) parties {
	if header.Syntax == edi.X12 {
		return parties{header.Element(6), header.Element(8), header.Element(15) == "T"}
	}
	return parties{header.Element(2), header.Element(3), header.Element(11) == "1"}
}

var (
	printable = regexp.MustCompile(`^[!-~][ -~]*$`)
	notInCode = regexp.MustCompile(`[^a-z0-9_-]+`)
)

// isReference reports whether s can name a message. A line of a mail's header has at most 998 characters.
func isReference(s string) bool {
	return len(s) <= 998 && printable.MatchString(s)
}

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
