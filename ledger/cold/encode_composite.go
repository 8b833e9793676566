package cold

import (
	"encoding/binary"
	"time"

	"github.com/jackc/pgx/v5/pgtype"
)

// inferredOID stands for the types of this schema, whose OIDs differ between databases.
// PostgreSQL infers a parameter's type, and does not check such an element type.
const inferredOID = 0

// composites encodes an array of a composite type in binary format. Each element has the
// number of fields, then the type, length and value of each.
type composites struct {
	buf    []byte
	n      uint32
	from   int // of the current element's fields
	fields uint32
}

// newComposites overwrites buf.
func newComposites(buf []byte) *composites {
	return &composites{buf: append(buf[:0], make([]byte, arrayHeader)...)}
}

func (p *params) composites(c *composites) {
	p.array(inferredOID, &array{oid: inferredOID, buf: c.buf, n: c.n})
}

// put32 appends in place, which unlike binary.AppendUint32 needs no write barrier.
func (c *composites) put32(v uint32) {
	c.buf = append(c.buf, 0, 0, 0, 0)
	binary.BigEndian.PutUint32(c.buf[len(c.buf)-4:], v)
}

func (c *composites) put64(v uint64) {
	c.buf = append(c.buf, 0, 0, 0, 0, 0, 0, 0, 0)
	binary.BigEndian.PutUint64(c.buf[len(c.buf)-8:], v)
}

func (c *composites) begin() {
	c.n++
	c.put64(0) // end fills in the length and the number of fields
	c.from, c.fields = len(c.buf), 0
}

func (c *composites) end() {
	binary.BigEndian.PutUint32(c.buf[c.from-8:], uint32(len(c.buf)-c.from+4)) //nolint:gosec // bounded by the record size
	binary.BigEndian.PutUint32(c.buf[c.from-4:], c.fields)
}

// field starts a field, which is null unless it is valid, and reports whether a value must follow.
func (c *composites) field(oid uint32, length int, valid bool) bool {
	if !valid {
		length = -1
	}
	c.fields++
	c.put64(uint64(oid)<<32 | uint64(uint32(length))) //nolint:gosec // two's complement is the wire format
	return valid
}

func (c *composites) int4If(valid bool, v int32) {
	if c.field(pgtype.Int4OID, 4, valid) {
		c.put32(uint32(v)) //nolint:gosec // two's complement is the wire format
	}
}

func (c *composites) int8If(valid bool, v int64) {
	if c.field(pgtype.Int8OID, 8, valid) {
		c.put64(uint64(v)) //nolint:gosec // two's complement is the wire format
	}
}

func (c *composites) textIf(valid bool, s string) {
	if c.field(pgtype.TextOID, len(s), valid) {
		c.buf = append(c.buf, s...)
	}
}

func (c *composites) rawIf(valid bool, oid uint32, b []byte) {
	if c.field(oid, len(b), valid) {
		c.buf = append(c.buf, b...)
	}
}

func (c *composites) bool(v bool) {
	c.field(pgtype.BoolOID, 1, true)
	if v {
		c.buf = append(c.buf, 1)
	} else {
		c.buf = append(c.buf, 0)
	}
}

// optionalTime adds null for the zero time.
func (c *composites) optionalTime(t time.Time) {
	if c.field(pgtype.TimestamptzOID, 8, !t.IsZero()) {
		c.put64(uint64(t.UnixMicro() - epoch2000)) //nolint:gosec // two's complement is the wire format
	}
}

func (c *composites) int4(v int32)             { c.int4If(true, v) }
func (c *composites) int8(v int64)             { c.int8If(true, v) }
func (c *composites) text(s string)            { c.textIf(true, s) }
func (c *composites) optional(s string)        { c.textIf(s != "", s) }
func (c *composites) raw(oid uint32, b []byte) { c.rawIf(true, oid, b) }
