package topics

import (
	"encoding/binary"
	"errors"
	"slices"
	"strconv"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"
)

// ErrSchemaPending means that the Schema Registry does not know a schema, which may be too new
// for the replica that answered.
var ErrSchemaPending = errors.New("it may be new, so the filter asks again until schema_registry.unknown_wait has passed")

// SchemaKind says what identifies a schema.
type SchemaKind uint8

// The kinds of a SchemaRef.
const (
	SchemaID       SchemaKind = iota // of Confluent's API; Apicurio calls it the content ID
	SchemaGUID                       // Confluent's
	SchemaGlobalID                   // Apicurio's
	SchemaLongID                     // Apicurio's 8 bytes: a global or content ID, as the producer is configured
)

// SchemaRef names a schema of a Schema Registry.
type SchemaRef struct {
	Kind SchemaKind
	ID   uint64
	GUID uuid.UUID
}

func (r SchemaRef) String() string {
	if r.Kind == SchemaGUID {
		return r.GUID.String()
	}
	return strconv.FormatUint(r.ID, 10)
}

// SchemaOf returns the schema that a record's value names, and the value without that name.
// As in the vendors' deserializers, a header takes precedence over the value's first bytes.
func SchemaOf(rec *kgo.Record) (ref SchemaRef, body []byte, ok bool) {
	if ref, ok := schemaInHeaders(rec.Headers); ok {
		return ref, rec.Value, true
	}
	v := rec.Value
	if len(v) < 5 || v[0] != 0 {
		return SchemaRef{}, v, false
	}
	id := binary.BigEndian.Uint32(v[1:])
	if id == 0 && len(v) >= 9 { // IDs start at 1, so this is the upper half of a long one
		return SchemaRef{Kind: SchemaLongID, ID: binary.BigEndian.Uint64(v[1:])}, v[9:], true
	}
	return SchemaRef{ID: uint64(id)}, v[5:], true
}

func schemaInHeaders(headers []kgo.RecordHeader) (ref SchemaRef, ok bool) {
	for _, h := range slices.Backward(headers) {
		switch v := h.Value; {
		case h.Key == "apicurio.value.encoding" && string(v) == "JSON": // the value is text
			return SchemaRef{}, false
		case ok:
		case h.Key == "__value_schema_id" && len(v) >= 17 && v[0] == 1:
			ref, ok = SchemaRef{Kind: SchemaGUID, GUID: uuid.UUID(v[1:17])}, true
		case h.Key == "__value_schema_id" && len(v) >= 5 && v[0] == 0:
			ref, ok = SchemaRef{ID: uint64(binary.BigEndian.Uint32(v[1:]))}, true
		case h.Key == "apicurio.value.globalId" && len(v) == 8:
			ref, ok = SchemaRef{Kind: SchemaGlobalID, ID: binary.BigEndian.Uint64(v)}, true
		case h.Key == "apicurio.value.contentId" && len(v) == 8:
			ref, ok = SchemaRef{ID: binary.BigEndian.Uint64(v)}, true
		}
	}
	return ref, ok
}
