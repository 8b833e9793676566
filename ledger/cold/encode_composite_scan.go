package cold

import (
	"encoding/binary"
	"fmt"
	"time"
)

// fields reads a composite value in binary format. A null field gives the zero value.
type fields struct {
	rest      []byte
	truncated bool
}

// scanComposites reads the next column, an array of a composite type. read may leave out
// trailing fields.
func scanComposites[T any](r *row, read func(*T, *fields)) []T {
	if r.err != nil {
		return nil
	}
	name, column := r.result.FieldDescriptions[r.next].Name, r.result.Rows[0][r.next]
	r.next++
	if len(column) < arrayHeader { // null or empty
		return nil
	}
	all := make([]T, min(int(binary.BigEndian.Uint32(column[12:])), len(column)))
	elements := fields{rest: column[arrayHeader:]}
	var f fields
	for i := range all {
		f.open(elements.value())
		if read(&all[i], &f); f.truncated {
			r.err = fmt.Errorf("reading column %s: element %d is truncated", name, i+1)
			return nil
		}
	}
	return all
}

// open continues with the first field of a composite value.
func (f *fields) open(value []byte) {
	f.rest = value
	f.take(4) // the number of fields
}

func (f *fields) take(n int) (b []byte) {
	if n < 0 || n > len(f.rest) {
		f.truncated = true
		return nil
	}
	b, f.rest = f.rest[:n], f.rest[n:]
	return b
}

// value reads a length and that many bytes.
func (f *fields) value() []byte {
	length := signed(f.take(4))
	if length == -1 {
		return nil
	}
	return f.take(int(length))
}

func (f *fields) raw() []byte {
	f.take(4) // the type
	return f.value()
}

func (f *fields) text() string    { return string(f.raw()) }
func (f *fields) bool() bool      { return f.int64() != 0 }
func (f *fields) int64() int64    { return signed(f.raw()) }
func (f *fields) int32() int32    { return int32(f.int64()) } //nolint:gosec // the field has four bytes
func (f *fields) time() time.Time { return time.UnixMicro(f.int64() + epoch2000).UTC() }

// signed decodes a big-endian integer of up to eight bytes.
func signed(b []byte) (v int64) {
	if len(b) > 0 && b[0] >= 0x80 {
		v = -1
	}
	for _, digit := range b {
		v = v<<8 | int64(digit)
	}
	return v
}
