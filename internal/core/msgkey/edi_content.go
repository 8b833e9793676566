package msgkey

import "bytes"

// The functions of this file shorten a segment of a form, in place, to what the body hash
// keeps of it. Of the envelopes that is the test indicator, a group's parties, the type of
// each message and where it ends. A segment with more elements than its standard allows is
// kept whole: it may have lost its terminator and hold the next one.

func edifactContent(segment, unb []byte) []byte {
	switch string(head(segment, 4)) {
	case "UNB\x1D":
		if bytes.Count(segment, []byte{formElement}) < unbTest {
			return nil
		}
		if !fits(segment, unbTest) {
			return segment
		}
		if test := bytes.Trim(elementOf(segment, unbTest), " "); len(test) > 0 && string(test) != "0" {
			return append(segment[:4], test...)
		}
		return nil
	case "UNG\x1D":
		if fits(segment, 8) {
			return ownParties(segment, unb)
		}
	case "UNH\x1D":
		return withoutElement(segment, 1)
	case "UNT\x1D":
		return shortened(segment, 2, len("UNT"))
	case "UNE\x1D", "UNZ\x1D":
		return shortened(segment, 2, 0)
	}
	return segment
}

// ownParties keeps the parties of a UNG unless they are those of the UNB, so that a resend
// may add or omit the group.
func ownParties(ung, unb []byte) []byte {
	from, to := partyOf(ung, unbSender), partyOf(ung, unbRecipient)
	if (len(from) == 0 || bytes.Equal(from, partyOf(unb, unbSender))) && (len(to) == 0 || bytes.Equal(to, partyOf(unb, unbRecipient))) {
		return nil
	}
	return append(append(append(ung[:len("UNG+")], from...), formElement), to...)
}

func partyOf(segment []byte, n int) []byte {
	party := elementOf(segment, n)
	_, end := elementBounds(party, formComponent, 0)
	return trimmed(party[:end])
}

// bgmContent leaves out a function that means the original, as the extractor document does.
func bgmContent(segment []byte) []byte {
	if start, end := elementBounds(segment, formElement, bgmFunction); isEDIFACTOriginal(string(trimmed(segment[start:end]))) {
		segment = append(segment[:start], segment[end:]...)
	}
	return bytes.TrimRight(segment, "\x1D")
}

// x12HeadingContent leaves out the codes that the extractor document treats as absent.
func x12HeadingContent(segment []byte, at x12Heading) []byte {
	if isX12Original(string(trimmed(elementOf(segment, at.function)))) {
		segment = withoutElement(segment, at.function)
	}
	if hasPrefix(segment, "BIG") && string(trimmed(elementOf(segment, at.subtype))) == x12DebitInvoice {
		segment = withoutElement(segment, at.subtype)
	}
	return bytes.TrimRight(segment, "\x1D")
}

func x12Content(segment []byte) []byte {
	switch tag, _, _ := bytes.Cut(head(segment, 4), []byte{formElement}); string(tag) {
	case "GS":
		if fits(segment, 8) {
			_, end := elementBounds(segment, formElement, gsReceiver)
			return withoutElement(segment[:end], 1)
		}
	case "BCH", "BEG", "BIG", "BSN":
		return x12HeadingContent(segment, x12Headings[string(tag)])
	case "ST":
		return withoutElement(segment, 2)
	case "SE":
		return shortened(segment, 2, len("SE"))
	case "GE", "IEA":
		return shortened(segment, 2, 0)
	}
	return segment
}

// tradacomsContent counts elements from 0, since "=" and no separator follows a tag.
func tradacomsContent(segment []byte) []byte {
	switch string(head(segment, 4)) {
	case "STX=":
		if !fits(segment, stxApplication+1) {
			return segment
		}
		return append(segment[:4], elementOf(segment, stxApplication)...) // INVFIL, or INVTES for a test
	case "MHD=":
		if i := bytes.IndexByte(segment, formElement); i >= 0 {
			return append(segment[:4], segment[i:]...)
		}
	case "MTR=":
		return shortened(segment, 0, len("MTR"))
	case "RSG=": // repeats the reference and recipient of STX
		return shortened(segment, 1, len("RSG"))
	case "END=":
		return shortened(segment, 0, 0)
	}
	return segment
}

// shortened keeps the first bytes of a segment that fits.
func shortened(segment []byte, elements, keep int) []byte {
	if fits(segment, elements) {
		return segment[:keep]
	}
	return segment
}

// fits reports that nothing but separators follows element n.
func fits(segment []byte, n int) bool {
	_, end := elementBounds(segment, formElement, n)
	return len(bytes.TrimLeft(segment[end:], "\x1D")) == 0
}

func elementOf(segment []byte, n int) []byte {
	start, end := elementBounds(segment, formElement, n)
	return segment[start:end]
}

func withoutElement(segment []byte, n int) []byte {
	start, end := elementBounds(segment, formElement, n)
	return append(segment[:start], segment[end:]...)
}

// elementBounds finds element n; the tag is 0. An absent one is empty, at the end.
func elementBounds(segment []byte, separator byte, n int) (start, end int) {
	for i, c := range segment {
		if c != separator {
			continue
		}
		if n--; n < 0 {
			return start, i
		}
		start = i + 1
	}
	if n > 0 {
		start = len(segment)
	}
	return start, len(segment)
}
