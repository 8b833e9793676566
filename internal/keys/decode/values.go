package decode

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"math"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// ValueDecoder turns values that name a schema of a Schema Registry into JSON, from which
// keys and canonical hashes are taken. Outputs keep the original bytes.
type ValueDecoder interface {
	// Decodes reports whether a scope's values are decoded on topics without a fixed scope.
	Decodes(s topics.Scope) bool
	// AppendJSON appends the value as JSON, or returns a reason code. An error means that
	// the schema is not available yet, and says why. Once ctx has ended it does not wait,
	// but the schema is still requested.
	AppendJSON(ctx context.Context, dst, value []byte) (json []byte, code string, err error)
}

// BodyDecoder is an optional part of ValueDecoder. Without it, only a schema ID of four bytes at
// the start of a value is read, and the topic plays no part in finding the schema.
type BodyDecoder interface {
	// AppendBodyJSON is AppendJSON for the results of topics.SchemaOf on a record of a raw topic.
	AppendBodyJSON(ctx context.Context, dst []byte, topic string, ref topics.SchemaRef, body []byte) (json []byte, code string, err error)
}

// framed is a value that names a schema.
type framed struct {
	topic string // the raw topic
	ref   topics.SchemaRef
	body  []byte
}

func (f *framed) appendJSON(ctx context.Context, values ValueDecoder, dst []byte) (json []byte, code string, err error) {
	if bodies, ok := values.(BodyDecoder); ok {
		return bodies.AppendBodyJSON(ctx, dst, f.topic, f.ref, f.body)
	}
	if f.ref.Kind != topics.SchemaID || f.ref.ID > math.MaxUint32 {
		return dst, topics.CodeAvroUnknownSchema, nil
	}
	return values.AppendJSON(ctx, dst, append(binary.BigEndian.AppendUint32([]byte{0}, uint32(f.ref.ID)), f.body...))
}

// topicValues decodes records and their outputs with the schemas of one raw topic.
type topicValues struct {
	ValueDecoder
	raw    string
	noWait bool // report an unknown schema at once, as commands do
}

func valuesOf(values ValueDecoder, raw string, noWait bool) ValueDecoder {
	if values == nil {
		return nil
	}
	return topicValues{values, raw, noWait}
}

func (v topicValues) AppendBodyJSON(ctx context.Context, dst []byte, _ string, ref topics.SchemaRef, body []byte) (json []byte, code string, err error) {
	json, code, err = (&framed{v.raw, ref, body}).appendJSON(ctx, v.ValueDecoder, dst)
	if v.noWait && errors.Is(err, topics.ErrSchemaPending) {
		return dst, topics.CodeAvroUnknownSchema, nil
	}
	return json, code, err
}

// hashDecoded is the hash mode of a decoded value whose flow has no canonical form for it.
// Unlike the raw hash, it leaves the schema ID out.
const hashDecoded = "avro/1"

// maxJSONKept bounds the buffer that a decoder keeps between records.
const maxJSONKept = 1 << 20

// key applies the flow's rules to a record. A value that cannot be decoded is taken as it
// is, because the key may come from the record key or a header.
func (d *decoder) key(ctx context.Context, rec *kgo.Record, scope topics.Scope, fixed bool) (keyed ledger.Keyed, err error) {
	err = d.keyInto(ctx, &keyed, rec, &reading{Scope: scope}, fixed)
	return keyed, err
}

// keyInto is key without a copy of the result.
func (d *decoder) keyInto(ctx context.Context, keyed *ledger.Keyed, rec *kgo.Record, r *reading, fixed bool) (err error) {
	scope := r.Scope
	v := r.value
	if r.message != nil {
		*keyed = d.keyer.KeyMessage(scope, r.message)
	} else if v, err = d.value(ctx, rec, scope, fixed); err == nil {
		*keyed = d.keyer.Key(scope, v.bytes, d.headersOf(rec))
	} else {
		*keyed = ledger.Keyed{HashMode: ledger.HashRaw}
		return err
	}

	switch {
	case v.code != "" && blamesValue(keyed.Code) && !json.Valid(v.bytes):
		keyed.Code, keyed.Unkeyed = v.code, false // the ID may be in the value
	case v.decoded && keyed.Code == "" && keyed.HashMode == ledger.HashRaw:
		keyed.HashMode, keyed.CanonicalSHA256 = hashDecoded, sha256.Sum256(v.bytes)
	}
	if v.onceOpaque {
		addPrevious(keyed, d.keyer.Key(scope, rec.Value, d.headersOf(rec)))
	}
	return nil
}

// headersOf returns the look-up of msgkey.Message.Header.
func (d *decoder) headersOf(rec *kgo.Record) func(name string, back int) ([]byte, bool) {
	return Headers(d.input, rec)
}

// addPrevious lets a resend find the key that a release gave its original without decoding it,
// as the extractor content does.
func addPrevious(keyed *ledger.Keyed, opaque ledger.Keyed) {
	if opaque.Code != "" || opaque.Key == keyed.Key {
		return
	}
	for keyed.Previous != nil {
		keyed = keyed.Previous
	}
	keyed.Previous = new(opaque)
}

// blamesValue reports whether a reason code may be due to a value that was not decoded.
func blamesValue(code string) bool {
	family, _, _ := strings.Cut(code, ".")
	return code == topics.CodeKeyNotFound || code == string(msgkey.PayloadAvro) || code == string(msgkey.EmptyPayload) ||
		family == msgkey.JSON || family == msgkey.CE || family == msgkey.Debezium
}

// readValue is what the extractors read.
type readValue struct {
	bytes      []byte
	code       string // why a value that names a schema was not decoded
	decoded    bool
	onceOpaque bool // it was decoded, and release 0.3.0 could not do that
}

// value returns an Avro value as JSON, and any other as it is. fixed says that the records do not name
// their scope. Every value that names a schema is Avro then, as on any listed topic. Elsewhere the
// flow's rules must ask for that.
func (d *decoder) value(ctx context.Context, rec *kgo.Record, scope topics.Scope, fixed bool) (readValue, error) {
	asIs := readValue{bytes: rec.Value}
	hasRegistry := d.values != nil
	mayBeAvro := fixed || hasRegistry
	if len(rec.Value) == 0 || !mayBeAvro {
		return asIs, nil
	}
	ref, body, named := topics.SchemaOf(rec)
	startsLikeAvro := hasRegistry && rec.Value[0] == 0
	switch {
	case !named && !startsLikeAvro:
		return asIs, nil
	case !fixed && !d.keyer.Listed() && !d.values.Decodes(scope):
		return asIs, nil
	case !named:
		asIs.code = topics.CodeAvroTruncated
		return asIs, nil
	case !hasRegistry:
		asIs.code = topics.CodeAvroNoRegistry
		return asIs, nil
	}
	text, code, err := d.appendJSON(ctx, &framed{rec.Topic, ref, body})
	switch {
	case err != nil:
		return readValue{}, schemaError(err, d.values, framed{topic: rec.Topic, ref: ref})
	case code != "":
		asIs.code = code
		return asIs, nil
	case cap(text) <= maxJSONKept:
		d.json = text
	}
	const shortPrefix = 5 // a zero byte and an ID of four
	return readValue{bytes: text, decoded: true, onceOpaque: len(rec.Value)-len(body) != shortPrefix}, nil
}

// valueOf returns what the extractors read of a record. It is valid until the next call.
func (d *decoder) valueOf(ctx context.Context, rec *kgo.Record) ([]byte, error) {
	scope, _ := d.scope(rec, d.route) // a malformed scope matches no flow
	value, err := d.value(ctx, rec, scope.Scope, !d.route.NamesScope())
	return value.bytes, err
}

// appendJSON first asks without waiting, which spares each record with a known schema a timer.
func (d *decoder) appendJSON(ctx context.Context, f *framed) (json []byte, code string, err error) {
	if json, code, err = f.appendJSON(d.impatient(ctx), d.values, d.json[:0]); err == nil {
		return json, code, nil
	}
	if d.patience > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, d.patience)
		defer cancel()
	}
	return f.appendJSON(ctx, d.values, d.json[:0])
}

// impatient returns a context that has ended.
func (d *decoder) impatient(ctx context.Context) context.Context {
	if d.ended == nil {
		ended, cancel := context.WithCancel(ctx)
		cancel()
		d.ended = ended
	}
	return d.ended
}

// schemaError adds to a ValueDecoder's error how to ask for the schema again. f has no body.
func schemaError(err error, values ValueDecoder, f framed) error {
	retry := func(ctx context.Context) error {
		ended, cancel := context.WithCancel(ctx)
		cancel()

		_, _, err := f.appendJSON(ended, values, nil)
		return err
	}
	return &topics.SchemaError{Err: err, Retry: retry}
}
