package receipts

import (
	"cmp"
	"errors"
	"strings"
)

// edifactScanner splits an interchange.
type edifactScanner struct {
	rest                           string
	component, element, terminator byte
	release                        int // -1 if there is none
}

func openEDIFACT(data string) (s edifactScanner, unb segment, ok bool) {
	s = edifactScanner{data, ':', '+', '\'', '?'}
	switch {
	case strings.HasPrefix(data, "UNA") && len(data) > 9:
		s = edifactScanner{data[9:], data[3], data[4], data[8], int(data[6])}
		if data[6] == ' ' {
			s.release = -1
		}
	case strings.HasPrefix(data, "UNB\x1d"): // syntax level B
		s = edifactScanner{data, 0x1f, 0x1d, 0x1c, -1}
	}
	s.rest = strings.TrimLeft(s.rest, blanks)
	unb = s.next()
	return s, unb, unb.at(0) == "UNB" && unb.at(5) != ""
}

// next resolves release characters and drops line breaks.
func (s *edifactScanner) next() (seg segment) {
	var value []byte
	first, released := true, false
	for s.rest != "" {
		b := s.rest[0]
		s.rest = s.rest[1:]
		switch {
		case (b == '\r' || b == '\n') && b != s.terminator:
		case released || b != s.terminator && b != s.element && b != s.component && int(b) != s.release:
			if released = false; first {
				value = append(value, b)
			}
		case b == s.terminator:
			return append(seg, string(value))
		case b == s.element:
			seg, value, first = append(seg, string(value)), value[:0], true
		case b == s.component:
			first = false
		default:
			released = true
		}
	}
	return append(seg, string(value))
}

func edifactParties(data string) (parties, bool) {
	_, unb, ok := openEDIFACT(data)
	return parties{unb.at(2), unb.at(3), unb.at(11) == "1"}, ok
}

func readEDIFACT(data string) (found []Receipt, rest string, err error) {
	s, unb, ok := openEDIFACT(data)
	if !ok {
		return nil, "", errors.New("segment UNB is missing or incomplete")
	}
	var c controls
	for s.rest != "" {
		seg := s.next()
		if err := c.take(seg, unb.at(11) == "1"); err != nil {
			return nil, "", err
		}
		if seg.at(0) == "UNZ" {
			if seg.at(2) != unb.at(5) {
				return nil, "", errors.New("the control references of UNB and UNZ differ")
			}
			return c.found, s.rest, nil
		}
	}
	return nil, "", errors.New("segment UNZ is missing, so the file is cut off")
}

// controls collects the CONTRL messages of one interchange.
type controls struct {
	found []Receipt
	open  *Receipt // the CONTRL that still lacks its UNT
}

func (c *controls) take(seg segment, test bool) error {
	switch tag := seg.at(0); {
	case tag == "UNB", strings.HasPrefix(tag, "UNA"):
		return errors.New("segment UNZ is missing before the next interchange")
	case c.open == nil:
		if tag == "UNH" && seg.at(2) == CONTRL {
			c.open = &Receipt{Kind: CONTRL, Level: levelContent}
		}
	case tag == "UCI":
		if c.open.Reference != "" || !printable.MatchString(seg.at(1)) {
			return errors.New("segment UCI is repeated or lacks the control reference")
		}
		c.open.Reference, c.open.subject = seg.at(1), parties{seg.at(2), seg.at(3), test}
		return c.takeAction(seg.at(4), code(CONTRL, seg.at(4), seg.at(5)))
	case tag == "UCF":
		return c.takeAction(seg.at(4), "contrl.partial")
	case tag == "UCM":
		return c.takeAction(seg.at(3), "contrl.partial")
	case tag == "UNT" && c.open.Reference != "":
		c.found, c.open = append(c.found, *c.open), nil
	case tag == "UNT", tag == "UNH", tag == "UNZ":
		return errors.New("a CONTRL lacks UCI or UNT")
	}
	return nil
}

// takeAction reads element 0083. Only 4, 7 and 8 are in today's code list.
func (c *controls) takeAction(action, rejectCode string) error {
	switch action {
	case "1", "2", "7":
	case "5", "8": // received; another CONTRL may follow
		c.open.Level = levelInterchange
	case "3", "4", "6":
		c.open.RejectCode, c.open.Level = cmp.Or(c.open.RejectCode, rejectCode), levelContent
	default:
		return errors.New("a CONTRL has an action code other than 1 to 8")
	}
	return nil
}
