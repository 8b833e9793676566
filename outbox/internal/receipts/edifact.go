package receipts

import (
	"cmp"
	"errors"

	"dedupledger/internal/core/edi"
)

func (x *interchange) takeEDIFACT(seg *edi.Segment) error {
	switch tag := seg.Element(0); {
	case tag == "UNB", seg.Opens:
		return errors.New("segment UNZ is missing before the next interchange")
	case x.open == nil && tag == "UNZ":
		if seg.Element(2) != x.header.Element(5) {
			return errors.New("the control references of UNB and UNZ differ")
		}
		x.header = nil
	case x.open == nil:
		if tag == "UNH" && seg.Element(2) == CONTRL {
			x.open = &Receipt{Kind: CONTRL, Level: levelContent}
		}
	case tag == "UCI":
		if x.open.Reference != "" || !isReference(seg.Element(1)) {
			return errors.New("segment UCI is repeated or lacks the control reference")
		}
		x.open.Reference, x.open.subject = seg.Element(1), parties{seg.Element(2), seg.Element(3), partiesOf(x.header).test}
		return x.takeAction(seg.Element(4), code(CONTRL, seg.Element(4), seg.Element(5)))
	case tag == "UCF":
		return x.takeAction(seg.Element(4), "contrl.partial")
	case tag == "UCM":
		return x.takeAction(seg.Element(3), "contrl.partial")
	case tag == "UNT" && x.open.Reference != "":
		x.found, x.open = append(x.found, *x.open), nil
	case tag == "UNT", tag == "UNH", tag == "UNZ":
		return errors.New("a CONTRL lacks UCI or UNT")
	}
	return nil
}

// takeAction reads element 0083. Only 4, 7 and 8 are in today's code list.
func (x *interchange) takeAction(action, rejectCode string) error {
	switch action {
	case "1", "2", "7":
	case "5", "8": // received; another CONTRL may follow
		x.open.Level = levelInterchange
	case "3", "4", "6":
		x.open.RejectCode, x.open.Level = cmp.Or(x.open.RejectCode, rejectCode), levelContent
	default:
		return errors.New("a CONTRL has an action code other than 1 to 8")
	}
	return nil
}
