package msgkey

import "crypto/sha256"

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
	// Supplements is a digest of what else in Container counts, such as the further
	// attachments of a PDF. It is part of every canonical hash.
	Supplements []byte
	// Enclosed is the result of Unwrap, if the caller has opened its containers. The mode
	// body then hashes the XML in Peppol's BinaryContent, and not its base64.
	Enclosed *Message

	sbdh *sbdhCheck // the header of the envelope that Unwrap took Value from
	kept *buffers   // nil until Reset

	hasXML   bool // the last body hash has read XML
	remarked bool // the last body hash had remarks
	row      uint64
	position uint64
	shared   uint64
	rekeyed  Version
}

// LogPosition returns where a Debezium change stands in its server's binlog, if its key has the GTID in
// place of that. The upper half is a hash of the file, and the lower of the place in it. A message in
// PostgreSQL's log has a hash of its LSN. Otherwise it is 0.
func (m *Message) LogPosition() uint64 { return m.position }

// SharedPosition returns a hash of a Debezium change's position in its source's log, which the other
// changes of its transaction may have too. It is 0 before version 10, if the connector does not name
// its run, and for PostgreSQL and MongoDB, whose keys start with their position.
func (m *Message) SharedPosition() uint64 { return m.shared }

// RekeyedBy returns the latest version from 9 on that has changed the key of the last extraction, or 0.
func (m *Message) RekeyedBy() Version { return m.rekeyed }

// InsertedRow returns a hash of the row that a Debezium change inserts, if its key leaves the row out
// and the connector does not name its run. Otherwise it is 0.
func (m *Message) InsertedRow() uint64 { return m.row }

// HashRevised reports whether release 0.3.0 may have given the message another canonical hash
// than the last call of Mode.Canonical.
func (m *Message) HashRevised() bool {
	return m.remarked || len(m.Supplements) > 0 || m.Enclosed != nil
}

// buffers are what a Message keeps from one record to the next.
type buffers struct {
	json   jsonMemo
	hasher *formHasher
	form   [keptForm]byte
}

// Reset points m at another record. Keys and hashes equal those of a new Message, but m reuses
// its buffers and checks JSON of up to 64 KiB only once. So m is no longer safe for concurrent
// use, and the value must not change before the next Reset. Earlier keys stay valid.
func (m *Message) Reset(value []byte, header func(name string, back int) ([]byte, bool)) {
	if m.kept == nil {
		m.kept = &buffers{hasher: newFormHasher(formBuffer)}
	}
	m.kept.json.data = nil
	*m = Message{Value: value, Header: header, kept: m.kept}
}

// memo returns nil if b is nil.
func (b *buffers) memo() *jsonMemo {
	if b == nil {
		return nil
	}
	return &b.json
}

func (m *Message) withSupplements(sum [sha256.Size]byte) [sha256.Size]byte {
	return extend(sum, "supplements", m.Supplements)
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
