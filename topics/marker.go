package topics

import (
	"fmt"
	"math"
	"strings"

	"github.com/google/uuid"

	"dedupledger/ledger"
)

const markerPrefix = "dd1:"

// Marker is the metadata of every offset that the filter commits: dd1:<ledger
// id>:<topic id>:<seq>:<offset> (ARCHITECTURE §4). It is atomic with the
// transaction. An external reset erases it or leaves it on a different offset.
type Marker struct {
	Ledger uuid.UUID
	Topic  ledger.TopicID
	Seq    int64 // its upper bits count the ledger's takeovers
	Offset int64
}

// String is the metadata: 118 characters at most, Kafka's default limit is 4096.
func (m Marker) String() string {
	return fmt.Sprintf("%s%s:%s:%d:%d", markerPrefix, m.Ledger, m.Topic, m.Seq, m.Offset)
}

// Names reports whether the marker matches this ledger, topic ID and offset.
func (m Marker) Names(ledgerID uuid.UUID, topic ledger.TopicID, offset int64) bool {
	return m.Ledger == ledgerID && m.Topic == topic && m.Offset == offset
}

// Exact reports whether the filter committed a group offset for this ledger and
// topic ID, and returns its sequence number. An offset without a leader epoch is
// never exact.
func Exact(ledgerID uuid.UUID, topic ledger.TopicID, offset int64, epoch int32, metadata string) (seq int64, exact bool) {
	m, err := ParseMarker(metadata)
	if err != nil || epoch < 0 || !m.Names(ledgerID, topic, offset) {
		return 0, false
	}
	return m.Seq, true
}

// Marked reports whether metadata has the marker prefix. A marked offset that is
// not exact was moved by a tool that kept the metadata, or belongs to another
// ledger or topic.
func Marked(metadata string) bool { return strings.HasPrefix(metadata, markerPrefix) }

// OfOtherLedger reports whether metadata is the marker of a different ledger.
func OfOtherLedger(ledgerID uuid.UUID, metadata string) bool {
	m, err := ParseMarker(metadata)
	return err == nil && m.Ledger != ledgerID
}

// ParseMarker reads what String writes, and nothing else.
func ParseMarker(metadata string) (Marker, error) {
	bad := func(part string) (Marker, error) {
		return Marker{}, fmt.Errorf("commit marker %.150q: bad %s", metadata, part)
	}
	fields := strings.Split(metadata, ":")
	if len(fields) != 5 || fields[0]+":" != markerPrefix {
		return bad("form")
	}
	ledgerID, ok := parseUUID(fields[1])
	if !ok {
		return bad("ledger id")
	}
	topic, ok := parseUUID(fields[2])
	if !ok {
		return bad("topic id")
	}
	seq, ok := parseNumber(fields[3], math.MaxInt64)
	if !ok {
		return bad("seq")
	}
	offset, ok := parseNumber(fields[4], math.MaxInt64)
	if !ok {
		return bad("offset")
	}
	return Marker{Ledger: ledgerID, Topic: ledger.TopicID(topic), Seq: seq, Offset: offset}, nil
}

// parseUUID accepts only the 36-character lower-case form. uuid.Parse also accepts
// URNs, braces and upper case.
func parseUUID(text string) (uuid.UUID, bool) {
	id, err := uuid.Parse(text)
	return id, err == nil && id.String() == text
}
