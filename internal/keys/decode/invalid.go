package decode

import (
	"context"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/topics"
)

// SenderReader names the sender of a record without a key, in at most 200 ASCII characters, or returns "".
type SenderReader func(value []byte, header func(name string, back int) ([]byte, bool)) string

func (read SenderReader) of(input topics.Input, rec *kgo.Record) string {
	if read == nil {
		return ""
	}
	return read(rec.Value, Headers(input, rec))
}

// idShower is a Keyer that can read what a record without a key has of its ID.
type idShower interface {
	ShownID(s topics.Scope, value []byte, header func(name string, back int) ([]byte, bool)) string
}

// shownID returns that as fields of a key, by which a search finds the dead letter. It waits for no schema,
// because no verdict depends on it.
func (d *decoder) shownID(ctx context.Context, rec *kgo.Record, tenantFlow string, fixed bool) string {
	keyer, can := d.keyer.(idShower)
	if !can {
		return ""
	}
	scope, _ := topics.ParseScope(tenantFlow) // zero if the record names none
	value, _ := d.value(d.impatient(ctx), rec, scope, fixed)
	return keyer.ShownID(scope, value.bytes, d.headersOf(rec))
}
