package container

import (
	"slices"

	"dedupledger/internal/core/msgkey"
)

// Since is the first key version that opens containers.
const Since = msgkey.Version3

// Unpack replaces the value of m by its content, if it is a container that has any. Then
// aliases and hashes see the document too. A document in an envelope becomes m.Enclosed.
func Unpack(m *msgkey.Message) Opened {
	outer := OpenOuter(m)
	return outer.Result()
}

// Outer is a message after Unpack. For most records that is all, so Inspect is a step of its own.
type Outer struct {
	m, enclosed   *msgkey.Message
	first, second Opened // the containers of m and of enclosed
}

// OpenOuter changes m as Unpack does.
func OpenOuter(m *msgkey.Message) Outer { return Frozen().OpenOuter(m) }

// OpenOuter changes m as Unpack does, by the rules of the reader's key version.
func (r Reader) OpenOuter(m *msgkey.Message) Outer {
	o := Outer{m: m, first: r.unpack(m)}
	if m.Enclosed = m.Unwrap(); m.Enclosed != nil {
		o.enclosed = m.Enclosed
		o.second = r.unpack(m.Enclosed)
	}
	return o
}

// Result is that of Unpack.
func (o *Outer) Result() Opened {
	result := o.first
	if o.second.Code == msgkey.P7MCompressed { // AS2 may compress before it signs
		result.Code = msgkey.P7MCompressed
	}
	return result
}

func (r Reader) unpack(m *msgkey.Message) Opened {
	o := r.open(m.Value)
	if o.Content == nil {
		return o
	}
	if m.Container == nil {
		m.Container = m.Value
	}
	m.Value, m.Supplements = o.Content, slices.Concat(o.Attachments, o.Pages)
	return o
}

// EnclosedKey returns the key that the document in the envelope of m would have by itself.
// m must be unpacked.
func EnclosedKey(chain msgkey.Chain, m *msgkey.Message) (msgkey.Found, bool) {
	if m.Enclosed == nil {
		return msgkey.Found{}, false
	}
	found, code := chain.Extract(m.Enclosed)
	return found, code == "" && readsDocuments(found.Extractor)
}

// Extract unpacks m and runs the chain, whose extractors are names.
func Extract(chain msgkey.Chain, names []string, m *msgkey.Message) (msgkey.Found, msgkey.Code) {
	outer := OpenOuter(m)
	return outer.Extract(chain, names)
}

// Extract runs the chain, whose extractors are names.
func (o *Outer) Extract(chain msgkey.Chain, names []string) (msgkey.Found, msgkey.Code) {
	found, code := chain.Extract(o.m)
	opened := o.Result()
	if opened.Code == "" {
		return found, code
	}
	reader := slices.IndexFunc(names, readsDocuments)
	switch {
	case reader < 0, code == "" && (!opened.Refused || slices.Contains(names[:reader], found.Extractor)):
		return found, code
	case opened.Refused, code == msgkey.KeyNotFound, code == msgkey.PayloadGzip, code == msgkey.AS4BadMultipart, code == msgkey.AS4NoSOAPPart:
		return msgkey.Found{}, opened.Code
	}
	return found, code // a transport header is wrong
}

// Attempts unpacks m and runs every extractor of the chain, for diagnostics.
func Attempts(chain msgkey.Chain, m *msgkey.Message) []msgkey.Attempt {
	o := Unpack(m)
	attempts := chain.Attempts(m)
	for i := range attempts {
		if a := &attempts[i]; o.Code != "" && a.Code != "" && readsDocuments(a.Extractor) {
			a.Code = o.Code
		}
	}
	return attempts
}

func readsDocuments(extractor string) bool {
	return slices.Contains(append(msgkey.Sniffed(), msgkey.Auto, msgkey.Document, msgkey.Debezium), extractor)
}
