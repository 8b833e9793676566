package msgkey

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"slices"
)

// remarks hold the values of an envelope that are wrong, or that nothing shows to be right.
// They count for the body hash: a translator may reject the first copy for one of them, and
// the partner's repair must not be SEEN. An ordinary envelope has none.
//
// For example, the body hash omits X12's SE01, a count of segments. A wrong count becomes the remark
// "segments", so the copy with the right count has another hash, and is a DRIFT.
//
// Nobody reads remarks: bodyHasher.with mixes their bytes into the hash that the ledger stores. So the
// name, number, value, order and condition of each remark must never change under a released hash mode.
type remarks []byte

// add records a value as it is, even an empty one. at tells the messages of an interchange apart.
func (r *remarks) add(name string, at int, value []byte) {
	b := append(slices.Grow(*r, len(name)+len(value)+16), name...)
	b = binary.AppendVarint(append(b, 0), int64(at))
	*r = append(binary.AppendVarint(b, int64(len(value))), value...)
}

// unless records a fault without its value, which a resend may change without repairing it.
func (r *remarks) unless(right bool, name string, at int) {
	if !right {
		r.add(name, at, nil)
	}
}

// given is add for an optional value: it records nothing if that is blank, and drops its padding.
func (r *remarks) given(name string, at int, value []byte) {
	if len(value) > 0 && len(bytes.Trim(value, " \x1F")) > 0 {
		r.add(name, at, trimmed(value))
	}
}

// count records a control count that is not want.
func (r *remarks) count(name string, at int, value []byte, want int) {
	if n, ok := countOf(trimmed(value)); !ok || n != want {
		r.add(name, at, trimmed(value))
	}
}

// extend mixes more into a hash. Without more, the hash stays the one that ledgers store.
func extend(sum [sha256.Size]byte, label string, more []byte) [sha256.Size]byte {
	if len(more) == 0 {
		return sum
	}
	var room [128]byte
	return sha256.Sum256(append(append(append(append(room[:0], label...), 0), sum[:]...), more...))
}

func countOf(value []byte) (n int, ok bool) {
	for _, c := range value {
		if !isDigit(c) || n > 1e8 {
			return 0, false
		}
		n = n*10 + int(c-'0')
	}
	return n, len(value) > 0
}

// isDate accepts YYMMDD or CCYYMMDD, whichever has this length.
func isDate(value []byte, length int) bool {
	n, ok := countOf(value)
	month, day := n/100%100, n%100
	return ok && len(value) == length && month >= 1 && month <= 12 && day >= 1 && day <= 31
}

// isTime accepts HHMM with further digits up to a length.
func isTime(value []byte, longest int) bool {
	n, ok := countOf(head(value, len("HHMM")))
	return ok && len(value) >= len("HHMM") && len(value) <= longest && digits(value) && n <= 2400 && n%100 < 60
}

// token stands for a value that a later segment must repeat. The value itself is gone by
// then, because segments are shortened in place.
type token uint64

// tokenOf is FNV-1a of a value without its padding.
func tokenOf(value []byte) token {
	t := token(14695981039346656037)
	for _, c := range trimmed(value) {
		t = (t ^ token(c)) * 1099511628211
	}
	return t
}

// maxCode bounds a value of a group, which each of its messages may repeat in a remark.
const maxCode = 16

// shortValue is a copy of a code.
type shortValue struct {
	bytes  [maxCode]byte
	length int
}

func (c *shortValue) set(value []byte) { c.length = copy(c.bytes[:], trimmed(value)) }

func (c *shortValue) get() []byte { return c.bytes[:c.length] }

// level follows the interchange, the groups or the messages of EDIFACT and X12.
type level struct {
	open      bool
	reference token
	begun     int     // since the last call of distinct
	earlier   []token // their references, but for the last
}

func (l *level) begin(r *remarks, at int, reference []byte) {
	r.unless(!l.open, "no trailer", at)
	r.unless(len(trimmed(reference)) > 0, "no reference", at)
	if l.begun++; l.begun > 1 {
		l.earlier = append(l.earlier, l.reference)
	}
	l.open, l.reference = true, tokenOf(reference)
}

// end checks a trailer, which has a count and then its header's reference.
func (l *level) end(r *remarks, name string, at int, trailer []byte, want int) {
	r.count(name, at, elementOf(trailer, 1), want)
	r.unless(l.open && tokenOf(elementOf(trailer, 2)) == l.reference, name+" reference", at)
	l.open = false
}

// distinct checks what has begun since its last call: all must have ended, each under a
// reference of its own.
func (l *level) distinct(r *remarks, at int) {
	r.unless(!l.open, "no trailer", at)
	if l.begun > 1 {
		l.earlier = append(l.earlier, l.reference)
		slices.Sort(l.earlier)
		r.unless(len(slices.Compact(l.earlier)) == l.begun, "repeated reference", at)
	}
	l.open, l.begun, l.earlier = false, 0, l.earlier[:0]
}

// nesting checks the headers and trailers of an interchange against each other.
type nesting struct {
	remarks

	interchange, group, message level

	messages int // in all groups
	segments int // since the message began
}

func (n *nesting) beginGroup(reference []byte) {
	n.message.distinct(&n.remarks, n.messages)
	n.group.begin(&n.remarks, n.messages, reference)
}

func (n *nesting) beginMessage(reference []byte) {
	n.messages, n.segments = n.messages+1, 1
	n.message.begin(&n.remarks, n.messages, reference)
}

func (n *nesting) endMessage(trailer []byte) {
	n.message.end(&n.remarks, "segments", n.messages, trailer, n.segments)
}

func (n *nesting) endGroup(trailer []byte) {
	n.group.end(&n.remarks, "messages", n.messages, trailer, n.message.begun)
	n.message.distinct(&n.remarks, n.messages)
}

// endInterchange expects the number of groups, or without groups that of the messages.
func (n *nesting) endInterchange(trailer []byte) {
	want := n.group.begun
	if want == 0 {
		want = n.messages
	}
	n.interchange.end(&n.remarks, "groups", 0, trailer, want)
}

func (n *nesting) finish() remarks {
	n.message.distinct(&n.remarks, n.messages)
	n.group.distinct(&n.remarks, n.messages)
	n.interchange.distinct(&n.remarks, 0)
	return n.remarks
}

// elementsOf splits a header, whose element 0 is the tag. An array keeps the form on the stack.
func elementsOf(segment []byte, separator byte) (elements [15][]byte) {
	for i := range elements {
		end := bytes.IndexByte(segment, separator)
		if end < 0 {
			elements[i] = segment
			break
		}
		elements[i], segment = segment[:end], segment[end+1:]
	}
	return elements
}

func componentOf(element []byte, n int) []byte {
	start, end := elementBounds(element, formComponent, n)
	return trimmed(element[start:end])
}
