package msgkey

import "sync"

// Message is what extractors read of a record.
type Message struct {
	Value []byte // nil is Kafka's null
	// Header returns the last header with a name if back is 0, the one before it if back
	// is 1, and so on. It gets lower-case names and must ignore case. A null value counts
	// as present and blank. Header may be nil.
	Header func(name string, back int) (value []byte, found bool)
	// Container is the record's value if Value was taken out of it, as out of gzip. Keys
	// that hash the payload hash this. The mode body then reads content of any format.
	Container []byte

	json *jsonMemo // nil unless it came from AcquireMessage
}

var messages = sync.Pool{New: func() any { return &Message{json: &jsonMemo{}} }}

// AcquireMessage returns a Message from a pool. It gives the same results as a literal, but
// its keys and hash parse JSON only once. So it is not safe for concurrent use, and the
// value must not change before Release.
func AcquireMessage(value []byte, header func(name string, back int) ([]byte, bool)) *Message {
	m := messages.Get().(*Message)
	m.Value, m.Header = value, header
	return m
}

// Release returns a Message of AcquireMessage to the pool. Its keys and hashes stay valid.
func (m *Message) Release() {
	if m.json != nil {
		m.json.data = nil
		*m = Message{json: m.json}
		messages.Put(m)
	}
}

// raw is the record's value.
func (m *Message) raw() []byte {
	if m.Container != nil {
		return m.Container
	}
	return m.Value
}

func (m *Message) header(name string) ([]byte, bool) { return m.headerBack(name, 0) }

func (m *Message) headerBack(name string, back int) ([]byte, bool) {
	if m.Header == nil {
		return nil, false
	}
	return m.Header(name, back)
}
