package diff

import "bytes"

const asJSON = "Avro is shown as JSON."

// Avro returns the JSON form of a payload, or nil if that is not Avro with a known schema.
// A nil Avro decodes nothing.
type Avro func(payload []byte) []byte

func (a Avro) decode(payload []byte) (text []byte, decoded bool) {
	if a != nil {
		if text = a(payload); text != nil {
			return text, true
		}
	}
	return payload, false
}

// Show is [Show] for a payload that may be Avro.
func (a Avro) Show(payload []byte) Result {
	text, decoded := a.decode(payload)
	r := Show(text)
	if decoded {
		r.Notes = append(r.Notes, asJSON)
	}
	return r
}

// Compare is [Compare] for payloads that may be Avro.
func (a Avro) Compare(original, resent []byte) Result {
	first, decodedFirst := a.decode(original)
	second, decodedSecond := a.decode(resent)
	r := Compare(first, second)
	if bytes.Equal(first, second) && !bytes.Equal(original, resent) {
		for i, note := range r.Notes {
			if note == identical {
				r.Notes[i] = "The payloads differ only in their schema or encoding."
			}
		}
	}
	if decodedFirst || decodedSecond {
		r.Notes = append(r.Notes, asJSON)
	}
	return r
}
