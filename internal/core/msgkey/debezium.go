package msgkey

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"strconv"
)

// Debezium is the extractor for change events in Debezium's envelope.
const Debezium = "debezium"

// Codes of Debezium's change events.
const (
	DebeziumNoEnvelope  Code = "debezium.no_envelope"   // op or source is missing, as in a flattened record
	DebeziumNoRecordKey Code = "debezium.no_record_key" // the table has no primary key
	DebeziumNoPosition  Code = "debezium.no_position"   // source has neither a log position nor a commit time, as in Flink CDC's default format
)

// restartFields can differ when a connector sends a change again. The log position and the
// commit time in source cannot, and they tell two changes to the same values apart.
var restartFields = ignored{
	{"ts_ms"}, {"ts_us"}, {"ts_ns"}, {"transaction"}, {"source", "sequence"}, {"source", "version"}, {"source", "xmin"},
}

// fromDebezium extracts debezium:{op}/{hash of the record key and the change}. The log
// position alone is no key: PostgreSQL gives all rows of a COPY or a snapshot the same one.
//
// From version 4, the row images count only where the place in the log does not identify the change,
// because a connector may read them anew. Where it does, the first half of the hash is that of the place.
// From version 9, a GTID is such a place, but the row images still count.
// From version 10, a message outside a transaction is known by its LSN.
func fromDebezium(m *Message, p payload, with *settings) (Found, Code, bool) {
	memo := m.kept.memo()
	if !memo.takes(p.data) {
		memo = &jsonMemo{}
	}
	if !memo.index(p.data) {
		return Found{}, JSONNotJSON, true
	}
	event, op, ok := memo.changeEvent()
	if !ok {
		return Found{}, DebeziumNoEnvelope, true
	}
	// Without a record key, equal rows of one COPY would be taken for copies of each other.
	// A truncation never has one.
	row, _ := m.header(HeaderRecordKey)
	if len(row) == 0 && op != 't' {
		return Found{}, DebeziumNoRecordKey, true
	}
	needsPosition := (with.v9() || with.NeedsLogPosition) && op != 'r' // a snapshot reads each row once
	if needsPosition && !memo.hasPosition(event) {
		return Found{}, DebeziumNoPosition, true
	}

	var place logPlace
	if with.v4() {
		place = memo.placeOf(event)
	}
	skipped := restartFields
	var gtid []byte
	if with.v9() && !place.identifies(op) {
		gtid = memo.gtidOf(event, &place, op)
	}
	if gtid != nil {
		skipped = failoverFields
	}

	sum, ok := sumOf(m.kept, len(p.data), func(w *bufio.Writer) bool {
		_, _ = w.Write(append(strconv.AppendInt(w.AvailableBuffer(), int64(len(row)), 10), ':'))
		_, _ = w.Write(row)
		if place.identifies(op) {
			place.write(w, &memo.jsonIndex, event)
			return true
		}
		if with.v10() && place.isLoneMessage(op) {
			place.writeMessage(w, &memo.jsonIndex, event)
			return true
		}
		f := jsonWriter{Writer: w, jsonIndex: memo.jsonIndex, ignored: skipped, next: event.first, order: memo.order}
		f.at = event.at
		ok := f.write(skipped.all(), 0)
		memo.order = f.order[:0]
		return ok
	})
	if !ok {
		return Found{}, JSONNotJSON, true
	}
	if place.identifies(op) {
		of := place.sum()
		copy(sum[:8], of[:])
		if op == 'c' && !m.namesRun() {
			image := sha256.Sum256(memo.written(event, "after"))
			m.row = binary.BigEndian.Uint64(image[:])
		}
	} else if with.v4() {
		copy(sum[:16], sum[16:]) // a key of version 3 shows that the tombstone was held
	}
	if gtid != nil {
		transaction := sha256.Sum256(gtid)
		copy(sum[:8], transaction[:])
		m.position = memo.binlogPosition(event)
		m.rekeyed = Version9
	}
	if with.v10() {
		m.notePosition(&memo.jsonIndex, event, &place, op)
	}
	var stack [64]byte
	return newFound(string(hex.AppendEncode(append(append(stack[:0], Debezium+":"...), op, '/'), sum[:16]))), "", true
}

// jsonPlace is a value in an indexed document.
type jsonPlace struct {
	at    int
	first uint32 // its first member, if it is an object that has any
}

// changeEvent finds the envelope, which Kafka Connect may have wrapped with its schema, and
// its operation.
func (x *jsonIndex) changeEvent() (event jsonPlace, op byte, ok bool) {
	event.at = len(x.data) - len(skipBlanks(x.data))
	if inner, wrapped := x.child(event, "payload"); wrapped {
		event = inner
	}
	source, hasSource := x.child(event, "source")
	letter, hasOp := x.child(event, "op")
	if !hasSource || !hasOp || !x.hasMembers(source) {
		return event, 0, false
	}
	text := x.data[letter.at:] // a closing brace follows the value
	if len(text) < len(`"u"`) || text[0] != '"' || text[1] < 'a' || text[1] > 'z' || text[2] != '"' {
		return event, 0, false
	}
	return event, text[1], true
}

func (x *jsonIndex) hasMembers(p jsonPlace) bool {
	return x.data[p.at] == '{' && skipBlanks(x.data[p.at+1:])[0] != '}'
}

// child finds a member through the index, without reading the values before it.
func (x *jsonIndex) child(object jsonPlace, name string) (jsonPlace, bool) {
	for i, more := object.first, x.hasMembers(object); more; i, more = x.members[i].sibling, x.members[i].sibling != 0 {
		rest := x.data[x.members[i].at:]
		if end := stringEnd(rest); isName(rest[:end], name) {
			value := skipBlanks(skipBlanks(rest[end:])[1:]) // after the colon
			return jsonPlace{at: len(x.data) - len(value), first: i + 1}, true
		}
	}
	return jsonPlace{}, false
}
