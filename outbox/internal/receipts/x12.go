package receipts

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"dedupledger/internal/core/edi"
)

var (
	controlNumber = regexp.MustCompile(`^[0-9]{1,9}$`)
	functionalID  = regexp.MustCompile(`^[A-Za-z0-9]{2}$`)
)

// subject returns the parties of the interchange that this one answers.
func (x *interchange) subject() parties {
	p := partiesOf(x.header)
	return parties{p.recipient, p.sender, p.test}
}

func (x *interchange) takeX12(seg *edi.Segment) error {
	switch tag := seg.Element(0); {
	case tag == "ISA", seg.Opens:
		return errors.New("segment IEA is missing before the next ISA")
	case tag == "TA1":
		return x.takeTA1(seg)
	case x.open == nil && tag == "IEA":
		if strings.TrimLeft(seg.Element(2), "0") != strings.TrimLeft(x.header.Element(13), "0") {
			return errors.New("IEA02 differs from ISA13")
		}
		x.header = nil
	case x.open == nil:
		if tag == "ST" && (seg.Element(1) == "997" || seg.Element(1) == "999") {
			x.open = &Receipt{Kind: seg.Element(1), Level: levelContent, subject: x.subject()}
		}
	case tag == "AK1":
		if x.open.Reference != "" || !functionalID.MatchString(seg.Element(1)) || !controlNumber.MatchString(seg.Element(2)) {
			return errors.New("segment AK1 is repeated, or lacks the functional ID or the group control number")
		}
		x.open.Reference = seg.Element(1) + "/" + strings.TrimLeft(seg.Element(2), "0")
	case tag == "AK5", tag == "IK5":
		if seg.Element(1) != "A" && seg.Element(1) != "E" {
			x.open.RejectCode = code(x.open.Kind, "partial")
		}
	case tag == "AK9" && x.open.Reference != "":
		return x.takeAK9(seg)
	case tag == "AK9", tag == "SE", tag == "ST", tag == "IEA":
		return fmt.Errorf("a %s lacks AK1 or AK9", x.open.Kind)
	}
	return nil
}

func (x *interchange) takeAK9(seg *edi.Segment) error {
	switch seg.Element(1) {
	case "A", "E": // E: accepted with errors, which some translators also say if they rejected a set
		received, _ := strconv.Atoi(seg.Element(3))
		if accepted, err := strconv.Atoi(seg.Element(4)); err == nil && accepted < received {
			x.open.RejectCode = code(x.open.Kind, "partial")
		}
	case "P", "R", "M", "W", "X": // P: at least one transaction set is rejected
		x.open.RejectCode = code(x.open.Kind, seg.Element(1), seg.Element(5))
	default:
		return errors.New("AK901 is not one of A, E, M, P, R, W and X")
	}
	x.found, x.open = append(x.found, *x.open), nil
	return nil
}

func (x *interchange) takeTA1(seg *edi.Segment) error {
	if !controlNumber.MatchString(seg.Element(1)) {
		return errors.New("TA101 is not a control number")
	}
	r := Receipt{Kind: TA1, Reference: fmt.Sprintf("%09s", seg.Element(1)), Level: levelInterchange, subject: x.subject()}
	switch seg.Element(4) {
	case "A", "E":
	case "R":
		r.RejectCode = code(TA1, seg.Element(5))
	default:
		return errors.New("TA104 is not one of A, E and R")
	}
	x.found = append(x.found, r)
	return nil
}
