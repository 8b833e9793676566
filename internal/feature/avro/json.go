package avro

import (
	"bytes"
	"encoding/binary"
	"slices"

	"dedupledger/topics"
)

// Limits of one value. Its JSON, and the number of values in it, may be baseBudget plus
// expansion times its size: an array of nulls declares any length in a few bytes.
const (
	maxDepth   = 100
	baseBudget = 256 << 10
	expansion  = 64
	maxBudget  = 64 << 20
)

// transcoder reads one Avro value and appends its JSON. After a failure, reads return
// zero values and loops end.
type transcoder struct {
	in, out []byte
	code    string // the first failure
	steps   int    // values left
	limit   int    // of len(out)
	spans   []span // a stack of the members of the open objects
	scratch []byte
}

// span is a member of an object in out, with its comma.
type span struct{ from, to int }

// transcode appends the JSON of a whole value, or returns a reason code.
func (t *transcoder) transcode(dst []byte, root *node, value []byte) (json []byte, code string) {
	budget := min(baseBudget+expansion*len(value), maxBudget)
	t.in, t.out, t.code, t.spans = value, dst, "", t.spans[:0]
	t.steps, t.limit = budget, len(dst)+budget
	t.value(root, 0, true)
	if len(t.in) > 0 {
		t.fail(topics.CodeAvroMalformed) // bytes that the comparison would miss
	}
	json, t.in, t.out = t.out, nil, nil
	if t.code != "" {
		return dst, t.code
	}
	return json, ""
}

func (t *transcoder) fail(code string) {
	if t.code == "" {
		t.code, t.in = code, nil
	}
}

// value writes a value and reports whether it is other than null. With tag, a record gets its name.
func (t *transcoder) value(n *node, depth int, tag bool) (present bool) {
	switch t.steps--; {
	case t.steps < 0 || len(t.out) > t.limit:
		t.fail(topics.CodeAvroTooLarge)
	case depth > maxDepth:
		t.fail(topics.CodeAvroTooDeep)
	}
	if t.code != "" {
		return false
	}
	switch n.kind {
	case kindNull:
		t.out = append(t.out, "null"...)
		return false
	case kindUnion:
		if i, ok := t.index(len(n.branches)); ok {
			return t.value(n.branches[i], depth, tag || n.tagged)
		}
	case kindRecord:
		t.record(n, depth+1, tag)
	case kindArray:
		t.array(n.item, depth+1)
	case kindMap:
		t.object(n.item, depth+1)
	default:
		t.scalar(n)
	}
	return true
}

func (t *transcoder) record(n *node, depth int, tag bool) {
	if t.out = append(t.out, '{'); tag {
		t.out = append(append(t.out, n.tag...), ',')
	}
	start, base := len(t.out), len(t.spans)
	for i := 0; i < len(n.fields) && t.code == ""; i++ {
		from := len(t.out)
		if t.out = append(t.out, n.fields[i].member...); t.value(n.fields[i].node, depth, false) {
			t.out = append(t.out, ',')
		} else {
			t.out = t.out[:from]
		}
		t.spans = append(t.spans, span{from, len(t.out)})
	}
	if n.order != nil && t.code == "" {
		t.lift(start)
		for _, i := range n.order {
			t.put(start, t.spans[base+i])
		}
	}
	t.spans = t.spans[:base]
	t.end('}')
}

func (t *transcoder) array(item *node, depth int) {
	t.out = append(t.out, '[')
	for left := t.block(); left > 0; left = t.next(left) {
		t.value(item, depth, false)
		t.out = append(t.out, ',')
	}
	t.end(']')
}

// object writes a map, whose order depends on the producer's hash table.
func (t *transcoder) object(item *node, depth int) {
	t.out = append(t.out, '{')
	start, base := len(t.out), len(t.spans)
	for left := t.block(); left > 0; left = t.next(left) {
		from := len(t.out)
		t.text()
		t.out = append(t.out, ':')
		t.value(item, depth, false)
		t.out = append(t.out, ',')
		t.spans = append(t.spans, span{from, len(t.out)})
	}
	if members := t.spans[base:]; len(members) > 1 && t.code == "" {
		slices.SortFunc(members, func(a, b span) int { return bytes.Compare(t.out[a.from:a.to], t.out[b.from:b.to]) })
		t.lift(start)
		for _, member := range members {
			t.put(start, member)
		}
	}
	t.spans = t.spans[:base]
	t.end('}')
}

// lift moves out[start:] aside, so that put can write its members in another order.
func (t *transcoder) lift(start int) {
	t.scratch, t.out = append(t.scratch[:0], t.out[start:]...), t.out[:start]
}

func (t *transcoder) put(start int, s span) {
	t.out = append(t.out, t.scratch[s.from-start:s.to-start]...)
}

// end closes an object or array, in place of its last comma.
func (t *transcoder) end(bracket byte) {
	t.out = append(bytes.TrimSuffix(t.out, []byte{','}), bracket)
}

// block reads the item count of an array's or map's next block; 0 ends it.
func (t *transcoder) block() int64 {
	n := t.long()
	if n < 0 { // a size in bytes follows
		n = -n
		t.long()
	}
	if n < 0 || n > int64(t.steps) {
		t.fail(topics.CodeAvroTooLarge)
	}
	if t.code != "" {
		return 0
	}
	return n
}

// next counts an item off, and reads the following block after the last.
func (t *transcoder) next(left int64) int64 {
	if left > 1 && t.code == "" {
		return left - 1
	}
	return t.block()
}

func (t *transcoder) long() int64 {
	v, n := binary.Varint(t.in)
	switch {
	case n == 0:
		t.fail(topics.CodeAvroTruncated)
	case n < 0:
		t.fail(topics.CodeAvroMalformed)
	default:
		t.in = t.in[n:]
	}
	return v
}

// index reads the number of a union's branch or an enum's symbol.
func (t *transcoder) index(count int) (i int64, ok bool) {
	if i = t.long(); i < 0 || i >= int64(count) {
		t.fail(topics.CodeAvroMalformed)
	}
	return i, t.code == ""
}

// bytes reads size bytes, or as many as the input declares if size is negative.
func (t *transcoder) bytes(size int) (b []byte, ok bool) {
	n := int64(size)
	if size < 0 {
		n = t.long()
	}
	switch {
	case n < 0:
		t.fail(topics.CodeAvroMalformed)
	case n > int64(len(t.in)):
		t.fail(topics.CodeAvroTruncated)
	default:
		b, t.in = t.in[:n], t.in[n:]
	}
	return b, t.code == ""
}
