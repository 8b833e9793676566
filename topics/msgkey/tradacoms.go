package msgkey

import (
	"bytes"
	"cmp"
)

// Elements of STX, counted from 0.
const (
	stxSender      = 1 // FROM: code and name
	stxRecipient   = 2 // UNTO
	stxDate        = 3 // TRDT
	stxReference   = 4 // SNRF
	stxApplication = 6 // APRF
)

// fromTradacoms extracts tradacoms:{FROM}/{UNTO}/{SNRF}/{APRF} from STX. The application
// reference separates file types that a sender numbers independently.
func fromTradacoms(_ *Message, p payload, with *settings) (Found, Code, bool) {
	s := levelA() // the same separators and release character
	end, ok := s.segmentEnd(head(p.data, maxValue))
	if !ok {
		return Found{}, TradacomsBadSTX, true
	}
	var stx [stxApplication + 1][2]string
	s.split(p.data[len("STX="):end+1], stx[:])
	sender, recipient := cmp.Or(stx[stxSender][:]...), cmp.Or(stx[stxRecipient][:]...)
	if sender == "" || recipient == "" || stx[stxReference][0] == "" {
		return Found{}, TradacomsBadSTX, true
	}
	if code := s.checkEND(p.data[end+1:], with.Lenient); code != "" {
		return Found{}, code, true
	}
	key := encode(Tradacoms, Field{sender}, Field{recipient}, stx[stxReference][:], stx[stxApplication][:])
	return newInterchange([]byte(key), "", appendPart(nil, stx[stxDate][0])), "", true
}

// checkEND requires END as the last segment, and no second STX.
func (s *service) checkEND(data []byte, lenient bool) Code {
	for closed := false; ; {
		data = s.skip(data, trailingBlanks)
		tag, _ := s.tag(data)
		if string(tag[:]) == "STX" {
			return TradacomsMultipleTransmissions
		}
		end, ok := s.segmentEnd(data)
		switch {
		case ok:
			closed, data = string(tag[:]) == "END", data[end+1:]
		case lenient, closed && len(data) == 0:
			return ""
		default:
			return TradacomsNoEND
		}
	}
}

// split stores the first two components of a segment's leading elements.
func (s *service) split(segment []byte, elements [][2]string) {
	var scratch [64]byte
	for element, position := 0, 0; element < len(elements); {
		value, rest, end, ok := s.next(segment, scratch[:0])
		if !ok {
			return
		}
		if position < 2 {
			elements[element][position] = string(bytes.Trim(value, " "))
		}
		if segment, position = rest, position+1; end != endComponent {
			element, position = element+1, 0
		}
	}
}
