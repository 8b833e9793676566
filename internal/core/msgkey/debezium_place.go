package msgkey

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
)

// logPlace is where a change stands in its source's log.
type logPlace struct {
	fields   [len(placeFields)][]byte // as written; nil if absent or null
	snapshot bool
}

// placeFields are members of source. Others come and go with the connector's version.
var placeFields = [...]string{"connector", "name", "ts_ms", "lsn", "txId", "ord", "lsid", "txnNumber", "db", "schema", "table", "collection"}

// Indexes of placeFields. From placeTable on they name the table, and not the place.
const (
	placeConnector = 0
	placeName      = 1
	placeTime      = 2
	placeLSN       = 3
	placeTxID      = 4
	placeOrdinal   = 5
	placeTxn       = 7
	placeTable     = 8
)

func (x *jsonIndex) placeOf(event jsonPlace) (p logPlace) {
	source, _ := x.child(event, "source")
	for i, more := source.first, true; more; i, more = x.members[i].sibling, x.members[i].sibling != 0 {
		rest := x.data[x.members[i].at:]
		end := stringEnd(rest)
		name, value := rest[1:end-1], unlessNull(skipBlanks(skipBlanks(rest[end:])[1:]))
		if string(name) == "snapshot" {
			p.snapshot = value != nil && string(value) != `"false"` && string(value) != "false"
		}
		for n, field := range &placeFields {
			if string(name) == field {
				p.fields[n] = value
			}
		}
	}
	return p
}

// unlessNull returns the value that data begins with.
func unlessNull(data []byte) []byte {
	if data[0] == 'n' {
		return nil
	}
	return data[:valueEnd(data)]
}

func (x *jsonIndex) written(object jsonPlace, name string) []byte {
	if p, ok := x.child(object, name); ok {
		return unlessNull(x.data[p.at:])
	}
	return nil
}

// identifies reports whether the place, with the row and the operation, tells a change from all
// others. A snapshot has no place of its own. Other connectors are not known to give one: MySQL's
// compressed transactions, for example, have one binlog position for all their changes.
func (p *logPlace) identifies(op byte) bool {
	if !p.changesRow(op) {
		return false
	}
	switch string(p.fields[placeConnector]) {
	case `"postgresql"`:
		return p.positive(placeLSN)
	case `"mongodb"`:
		return p.positive(placeTime) && p.positive(placeOrdinal)
	}
	return false
}

// changesRow reports whether an event is an insert, update or delete that was read from the log.
func (p *logPlace) changesRow(op byte) bool {
	return !p.snapshot && (op == 'c' || op == 'u' || op == 'd')
}

func (p *logPlace) positive(n int) bool {
	return len(p.fields[n]) > 0 && p.fields[n][0] >= '1' && p.fields[n][0] <= '9'
}

// isMessage reports whether an event comes from pg_logical_emit_message. No two of those have one LSN.
func (p *logPlace) isMessage(op byte) bool {
	return op == 'm' && string(p.fields[placeConnector]) == `"postgresql"` && p.positive(placeLSN)
}

// isLoneMessage reports whether such a message is outside a transaction. It then has no commit time,
// and the connector writes another time after each start.
func (p *logPlace) isLoneMessage(op byte) bool { return p.isMessage(op) && !p.positive(placeTxID) }

// writeMessage adds a lone message to a hash. Its content counts too, because a restored server uses LSNs again.
func (p *logPlace) writeMessage(w *bufio.Writer, x *jsonIndex, event jsonPlace) {
	_, _ = w.Write(appendSized(w.AvailableBuffer(), [][]byte{p.fields[placeName], p.fields[placeLSN]}))
	_, _ = w.Write(x.written(event, "message"))
}

// write adds the place to a hash. All changes of a MongoDB transaction share one, so it adds what the
// oplog itself says of the change. The document of an update is looked up later, and must not count.
func (p *logPlace) write(w *bufio.Writer, x *jsonIndex, event jsonPlace) {
	_, _ = w.Write(appendSized(w.AvailableBuffer(), p.fields[:]))
	if update := x.written(event, "updateDescription"); update != nil {
		_, _ = w.Write(update)
	} else if p.fields[placeTxn] != nil {
		_, _ = w.Write(x.written(event, "after"))
	}
}

func (p *logPlace) sum() [sha256.Size]byte {
	var stack [256]byte
	return sha256.Sum256(appendSized(stack[:0], p.fields[:placeTable]))
}

func appendSized(b []byte, fields [][]byte) []byte {
	for _, field := range fields {
		b = append(binary.AppendUvarint(b, uint64(len(field))), field...)
	}
	return b
}
