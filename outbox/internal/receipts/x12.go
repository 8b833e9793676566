package receipts

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"
)

var (
	controlNumber = regexp.MustCompile(`^[0-9]{1,9}$`)
	functionalID  = regexp.MustCompile(`^[A-Za-z0-9]{2}$`)
	lineBreaks    = strings.NewReplacer("\r", "", "\n", "")
)

// x12Scanner splits an interchange. It accepts wrapped lines and an ISA without padding.
type x12Scanner struct{ rest, separator, terminator string }

func openX12(data string) (s x12Scanner, isa segment, ok bool) {
	if len(data) < 4 {
		return s, nil, false
	}
	s.separator = data[3:4]
	isa = strings.SplitN(data, s.separator, 17)
	if len(isa) < 17 {
		return s, nil, false
	}
	rest := strings.TrimLeft(isa[16], "\r\n") // ISA16 and the terminator
	if len(rest) < 2 {
		return s, nil, false
	}
	rest = rest[1:]
	if after := strings.TrimLeft(rest, "\r\n"); after != "" && (after[0] < 'A' || after[0] > 'Z') && after[0] != ' ' && after[0] != '\t' {
		rest = after // a line wraps before the terminator
	}
	_, size := utf8.DecodeRuneInString(rest)
	s.terminator, s.rest = rest[:size], rest[size:]
	return s, s.split(strings.Join(isa[:16], s.separator)), true
}

func (s *x12Scanner) split(text string) segment {
	return strings.SplitN(lineBreaks.Replace(text), s.separator, 20)
}

func (s *x12Scanner) next() segment {
	var text string
	text, s.rest, _ = strings.Cut(s.rest, s.terminator)
	return s.split(text)
}

func x12Parties(data string) (parties, bool) {
	_, isa, ok := openX12(data)
	return parties{isa.at(6), isa.at(8), isa.at(15) == "T"}, ok
}

func readX12(data string) (found []Receipt, rest string, err error) {
	s, isa, ok := openX12(data)
	if !ok {
		return nil, "", errors.New("segment ISA is incomplete")
	}
	a := acknowledgments{subject: parties{isa.at(8), isa.at(6), isa.at(15) == "T"}}
	for s.rest != "" {
		seg := s.next()
		if err := a.take(seg); err != nil {
			return nil, "", err
		}
		if seg.at(0) == "IEA" {
			if strings.TrimLeft(seg.at(2), "0") != strings.TrimLeft(isa.at(13), "0") {
				return nil, "", errors.New("IEA02 differs from ISA13")
			}
			return a.found, strings.TrimLeft(s.rest, blanks+s.terminator), nil
		}
	}
	return nil, "", errors.New("segment IEA is missing, so the file is cut off")
}

// acknowledgments collects the receipts of one interchange.
type acknowledgments struct {
	subject parties
	found   []Receipt
	open    *Receipt // the 997 or 999 that still lacks its AK9
}

func (a *acknowledgments) take(seg segment) error {
	switch tag := seg.at(0); {
	case tag == "ISA":
		return errors.New("segment IEA is missing before the next ISA")
	case tag == "TA1":
		return a.takeTA1(seg)
	case a.open == nil:
		if tag == "ST" && (seg.at(1) == "997" || seg.at(1) == "999") {
			a.open = &Receipt{Kind: seg.at(1), Level: levelContent, subject: a.subject}
		}
	case tag == "AK1":
		if a.open.Reference != "" || !functionalID.MatchString(seg.at(1)) || !controlNumber.MatchString(seg.at(2)) {
			return errors.New("segment AK1 is repeated, or lacks the functional ID or the group control number")
		}
		a.open.Reference = seg.at(1) + "/" + strings.TrimLeft(seg.at(2), "0")
	case tag == "AK5", tag == "IK5":
		if seg.at(1) != "A" && seg.at(1) != "E" {
			a.open.RejectCode = code(a.open.Kind, "partial")
		}
	case tag == "AK9" && a.open.Reference != "":
		return a.takeAK9(seg)
	case tag == "AK9", tag == "SE", tag == "ST", tag == "IEA":
		return fmt.Errorf("a %s lacks AK1 or AK9", a.open.Kind)
	}
	return nil
}

func (a *acknowledgments) takeAK9(seg segment) error {
	switch seg.at(1) {
	case "A", "E": // E: accepted with errors, which some translators also say if they rejected a set
		received, _ := strconv.Atoi(seg.at(3))
		if accepted, err := strconv.Atoi(seg.at(4)); err == nil && accepted < received {
			a.open.RejectCode = code(a.open.Kind, "partial")
		}
	case "P", "R", "M", "W", "X": // P: at least one transaction set is rejected
		a.open.RejectCode = code(a.open.Kind, seg.at(1), seg.at(5))
	default:
		return errors.New("AK901 is not one of A, E, M, P, R, W and X")
	}
	a.found, a.open = append(a.found, *a.open), nil
	return nil
}

func (a *acknowledgments) takeTA1(seg segment) error {
	if !controlNumber.MatchString(seg.at(1)) {
		return errors.New("TA101 is not a control number")
	}
	r := Receipt{Kind: TA1, Reference: fmt.Sprintf("%09s", seg.at(1)), Level: levelInterchange, subject: a.subject}
	switch seg.at(4) {
	case "A", "E":
	case "R":
		r.RejectCode = code(TA1, seg.at(5))
	default:
		return errors.New("TA104 is not one of A, E and R")
	}
	a.found = append(a.found, r)
	return nil
}
