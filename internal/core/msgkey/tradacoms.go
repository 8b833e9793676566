package msgkey

import (
	"bytes"
	"cmp"
	"strconv"
	"strings"

	"dedupledger/internal/core/edi"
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
	s := service{edi.LevelA()} // the same separators and release character
	end, ok := s.SegmentEnd(head(p.data, maxValue))
	if !ok {
		return Found{}, TradacomsBadSTX, true
	}
	var stx [stxApplication + 1][2]string
	s.split(p.data[len("STX="):end+1], stx[:])
	sender, recipient := cmp.Or(stx[stxSender][:]...), cmp.Or(stx[stxRecipient][:]...)
	if with.v3() {
		sender, recipient = tradacomsParty(stx[stxSender]), cmp.Or(tradacomsParty(stx[stxRecipient]), recipient)
	}
	if sender == "" || recipient == "" || with.number(stx[stxReference][0]) == "" {
		return Found{}, TradacomsBadSTX, true
	}
	if code := s.checkEND(p.data[end+1:], with); code != "" {
		return Found{}, code, true
	}
	key := encode(Tradacoms, Field{sender}, Field{recipient}, stx[stxReference][:], stx[stxApplication][:])
	return newInterchange([]byte(key), "", appendPart(nil, stx[stxDate][0])), "", true
}

// tradacomsParty returns a party's code, or its name if the code is a placeholder.
func tradacomsParty(codeAndName [2]string) string {
	for _, id := range codeAndName {
		if !isPlaceholder(SellerID, []byte(id)) {
			return id
		}
	}
	return ""
}

// checkEND requires END as the last segment, and no second STX.
func (s *service) checkEND(data []byte, with *settings) Code {
	for closed, messages := false, 0; ; {
		data = s.Skip(data, trailingBlanks)
		tag, _ := s.Tag(data)
		switch string(tag[:]) {
		case "STX":
			return TradacomsMultipleTransmissions
		case "MHD":
			messages++
		}
		end, ok := s.SegmentEnd(data)
		switch {
		case ok && end == 0 && with.v3(): // a repeated terminator
			data = data[1:]
		case ok:
			closed, data = string(tag[:]) == "END", data[end+1:]
		case with.Lenient, closed && len(data) == 0, with.v3() && isOpenEND(data, messages):
			return ""
		default:
			return TradacomsNoEND
		}
	}
}

// isOpenEND reports whether tail is an END that lacks only its terminator. The count of
// messages tells END=1 from a truncated END=12.
func isOpenEND(tail []byte, messages int) bool {
	text := strings.NewReplacer("\r", "", "\n", "").Replace(string(head(bytes.TrimRight(tail, trailingBlanks), maxMailboxBytes)))
	count, is := strings.CutPrefix(text, "END=")
	n, err := strconv.Atoi(count)
	return is && err == nil && n == messages
}

// split stores the first two components of a segment's leading elements.
func (s *service) split(segment []byte, elements [][2]string) {
	for at, value := range s.Values(segment) {
		if at.Element < len(elements) && at.Position < 2 {
			elements[at.Element][at.Position] = string(trimmed(value))
		}
	}
}
