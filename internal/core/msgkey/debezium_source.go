package msgkey

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"slices"
)

// positionFields are the members of source in which connectors write a commit time or a place in the log.
var positionFields = [...]string{
	"ts_ms", "lsn", "pos", "gtid", "scn", "commit_scn", "change_lsn", "commit_lsn", "ord", "vgtid", "commit_ts",
	"position", "resume_token", "ts_us", "ts_ns", "ts_usec", "ts_sec", "sec",
}

// hasPosition reports whether source can tell a change from an earlier one to the same values.
func (x *jsonIndex) hasPosition(event jsonPlace) bool {
	source, _ := x.child(event, "source")
	for _, name := range &positionFields {
		if text := bytes.Trim(x.written(source, name), `"`); len(text) > 0 && string(text) != "0" {
			return true
		}
	}
	return false
}

// failoverFields can also differ when a change with a GTID comes again from another server's binlog.
var failoverFields = slices.Concat(restartFields, ignored{
	{"source", "server_id"},
	{"source", "file"},
	{"source", "pos"},
	{"source", "row"},
	{"source", "thread"},
	{"source", "query"},
	{"source", "ts_ms"},
	{"source", "ts_us"},
	{"source", "ts_ns"},
})

// gtidOf returns the GTID of a change as it is written, or nil. That of a snapshot only says where
// the connector goes on.
func (x *jsonIndex) gtidOf(event jsonPlace, place *logPlace, op byte) []byte {
	if place.snapshot || op == 'r' {
		return nil
	}
	source, _ := x.child(event, "source")
	if gtid := x.written(source, "gtid"); len(gtid) > len(`""`) && gtid[0] == '"' {
		return gtid
	}
	return nil
}

// binlogPosition returns Message.LogPosition.
func (x *jsonIndex) binlogPosition(event jsonPlace) uint64 {
	source, _ := x.child(event, "source")
	file := sha256.Sum256(x.written(source, "file"))

	var stack [64]byte
	within := sha256.Sum256(appendSized(stack[:0], [][]byte{x.written(source, "pos"), x.written(source, "row")}))
	return uint64(binary.BigEndian.Uint32(file[:]))<<32 | uint64(binary.BigEndian.Uint32(within[:])) | 1
}

// namesRun reports whether the connector has written the header that changes with each of its starts.
func (m *Message) namesRun() bool {
	run, _ := m.header("__debezium.context.runid")
	return len(run) > 0
}

// notePosition keeps what tells equal events at one position apart, from version 10.
func (m *Message) notePosition(x *jsonIndex, event jsonPlace, place *logPlace, op byte) {
	if place.isLoneMessage(op) {
		m.rekeyed = Version10
	}

	switch {
	case place.isMessage(op):
		m.position = positionHash(place.fields[placeLSN])
	case place.changesRow(op) && !place.identifies(op) && m.namesRun():
		m.shared = x.sharedPosition(event)
	}
}

// sharedPosition returns Message.SharedPosition. It leaves out MySQL's row, which starts anew with each
// statement of a compressed transaction.
func (x *jsonIndex) sharedPosition(event jsonPlace) uint64 {
	var stack [256]byte
	text := stack[:0]

	source, _ := x.child(event, "source")
	for i, more := source.first, true; more; i, more = x.members[i].sibling, x.members[i].sibling != 0 {
		rest := x.data[x.members[i].at:]
		end := stringEnd(rest)
		name := rest[1 : end-1]
		isName := func(field string) bool { return field == string(name) }
		if isName("file") || slices.ContainsFunc(positionFields[:], isName) {
			value := unlessNull(skipBlanks(skipBlanks(rest[end:])[1:]))
			text = appendSized(text, [][]byte{value})
		}
	}
	return positionHash(text)
}

// positionHash is never 0.
func positionHash(text []byte) uint64 {
	sum := sha256.Sum256(text)
	return binary.BigEndian.Uint64(sum[:]) | 1
}
