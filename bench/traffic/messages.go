package traffic

import (
	"fmt"
	"strconv"
	"strings"

	"dedupledger/topics"
)

// What the messages are.
const (
	Partitions  = 12
	Scopes      = 8
	ValueSize   = 500 // bytes
	ResendEvery = 10
	// ResendAfter is how many messages behind its original a resend comes: a
	// multiple of scopes, so that it has the same scope, and no multiple of
	// ResendEvery, so that no resend is of a resend.
	ResendAfter = 5016
)

// Original tells which message number n has the content of.
func Original(n int64) int64 {
	if n%ResendEvery == ResendEvery-1 && n >= ResendAfter {
		return n - ResendAfter
	}
	return n
}

// Resends is how many of the first n messages are resends.
func Resends(n int64) int64 {
	before := func(m int64) int64 { return m / ResendEvery } // resend numbers below m
	return max(0, before(n)-before(ResendAfter))
}

// Flow is a scope with its place: by the record key, as producers choose it.
type Flow struct {
	Scope     string // record key, tenant:flow
	sender    string // GLN of the tenant's partner
	Partition int32
}

// Flows are the scopes, the first tenants whose keys fall into partitions of
// their own. A ledger scope has one writer at a time, so scopes sharing a
// partition would measure the luck of a hash.
func Flows() []Flow {
	var all []Flow
	taken := map[int32]bool{}
	for tenant := 0; len(all) < Scopes; tenant++ {
		f := Flow{Scope: fmt.Sprintf("tenant%d:edifact", tenant), sender: fmt.Sprintf("40987650%05d", tenant)}
		f.Partition = topics.Partition([]byte(f.Scope), 0, 0, Partitions)
		if !taken[f.Partition] {
			taken[f.Partition] = true
			all = append(all, f)
		}
	}
	return all
}

// Placed is where message n lies: its flow, and the offset in its partition,
// which it has to itself.
func Placed(n int64) (index int, offset int64) { return int(n % Scopes), n / Scopes }

// Value is the content of message n: its original's interchange, of ValueSize bytes.
func Value(f *Flow, n int64) []byte { return Interchange(f, Original(n), ValueSize) }

// Interchange is an EDIFACT interchange of size bytes with n in its control
// reference. Its lines look like orders and compress like them.
func Interchange(f *Flow, n int64, size int) []byte {
	head := fmt.Sprintf("UNH+1+ORDERS:D:96A:UN:EAN008'BGM+220+%d+9'DTM+137:20261129:102'NAD+BY+%s::9'", n, f.sender)
	return interchange(f, n, size, head)
}

// Invoice is like Interchange, but an invoice that names its seller's VAT ID. Its date is never old.
func Invoice(f *Flow, n int64, size int) []byte {
	head := fmt.Sprintf("UNH+1+INVOIC:D:96A:UN:EAN008'BGM+380+%d+9'DTM+137:20990615:102'NAD+SU+%s::9'RFF+VA:DE999000111'", n, f.sender)
	return interchange(f, n, size, head)
}

// interchange fills up a message that begins with head.
func interchange(f *Flow, n int64, size int, head string) []byte {
	b := make([]byte, 0, size)
	b = fmt.Appendf(b, "UNA:+.? 'UNB+UNOC:3+%s:14+4012345000009:14+261129:1030+B%013d'", f.sender, n)
	b = append(b, head...)
	const trailer = "UNS+S'UNT+%d+1'UNZ+1+B%013d'"
	tail := fmt.Sprintf(trailer, size, n)    // no count is longer than size
	segments := strings.Count(head, "'") + 3 // with FTX, UNS and UNT
	const fill = "FTX+AAI+++"
	random := mix(uint64(n))
	for line := 1; ; line++ {
		random = mix(random)
		l := fmt.Sprintf("LIN+%d++40123450%05d:EN'QTY+21:%d'PRI+AAA:%d.%02d'",
			line, random%100_000, random>>20%1000, random>>32%10_000, random>>48%100)
		if len(b)+len(l)+len(fill)+1+len(tail) > size {
			break
		}
		b, segments = append(b, l...), segments+3
	}
	tail = fmt.Sprintf(trailer, segments, n)
	b = append(b, fill...)
	for len(b)+1+len(tail) < size {
		random = mix(random)
		text := strconv.FormatUint(random, 36)
		b = append(b, text[:min(len(text), size-len(b)-1-len(tail))]...)
	}
	return append(append(b, '\''), tail...)
}

// mix is a step of splitmix64: the same content in every run.
func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
