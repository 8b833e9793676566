package processor

import (
	"context"
	"crypto/sha256"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics"
	"dedupledger/topics/msgkey"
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

// namesSchema reports whether a value starts like the registry's wire format: a zero
// byte and a schema ID of four bytes.
func namesSchema(value []byte) bool { return len(value) >= 5 && value[0] == 0 }

// hashDecoded is the hash mode of a decoded value whose flow has no canonical form for it.
// Unlike the raw hash, it leaves the schema ID out.
const hashDecoded = "avro/1"

const (
	maxJSONKept = 1 << 20     // bounds the buffer that a decoder keeps between records
	schemaWait  = time.Second // how long a schema may delay a whole batch
)

// key applies the flow's rules to a record. A value that cannot be decoded is taken as it
// is, because the key may come from the record key or a header.
func (d *decoder) key(ctx context.Context, rec *kgo.Record, scope topics.Scope, fixed bool) (ledger.Keyed, error) {
	value, code, err := d.value(ctx, rec, scope, fixed)
	if err != nil {
		return ledger.Keyed{HashMode: ledger.HashRaw}, err
	}
	keyed := d.keyer.Key(scope, value, func(name string, back int) ([]byte, bool) { return d.input.Lookup(rec, name, back) })
	decoded := namesSchema(rec.Value) && !namesSchema(value)
	switch {
	case code != "" && blamesValue(keyed.Code):
		keyed.Code, keyed.Unkeyed = code, false // the ID may be in the value
	case decoded && keyed.Code == "" && keyed.HashMode == ledger.HashRaw:
		keyed.HashMode, keyed.CanonicalSHA256 = hashDecoded, sha256.Sum256(value)
	}
	return keyed, nil
}

// blamesValue reports whether a reason code may be due to a value that was not decoded.
func blamesValue(code string) bool {
	family, _, _ := strings.Cut(code, ".")
	return code == topics.CodeKeyNotFound || code == string(msgkey.PayloadAvro) || code == string(msgkey.EmptyPayload) ||
		family == msgkey.JSON || family == msgkey.CE || family == msgkey.Debezium
}

// value returns what the extractors read. If that is a value that names a schema, code says
// why it was not decoded.
func (d *decoder) value(ctx context.Context, rec *kgo.Record, scope topics.Scope, fixed bool) (value []byte, code string, err error) {
	switch {
	case len(rec.Value) == 0, rec.Value[0] != 0, !fixed && (d.values == nil || !d.values.Decodes(scope)):
		return rec.Value, "", nil
	case !namesSchema(rec.Value) && d.values == nil:
		return rec.Value, "", nil
	case !namesSchema(rec.Value):
		return rec.Value, topics.CodeAvroTruncated, nil
	case d.values == nil:
		return rec.Value, topics.CodeAvroNoRegistry, nil
	}
	json, code, err := d.appendJSON(ctx, rec.Value)
	switch {
	case err != nil:
		return nil, "", &schemaError{err, rec.Value}
	case code != "":
		return rec.Value, code, nil
	case cap(json) <= maxJSONKept:
		d.json = json
	}
	return json, "", nil
}

// appendJSON first asks without waiting, which spares each record with a known schema a timer.
func (d *decoder) appendJSON(ctx context.Context, value []byte) (json []byte, code string, err error) {
	if json, code, err = d.values.AppendJSON(d.impatient(ctx), d.json[:0], value); err == nil {
		return json, code, nil
	}
	if d.patience > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, d.patience)
		defer cancel()
	}
	return d.values.AppendJSON(ctx, d.json[:0], value)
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

// blockedRegistry is the reason of a partition that waits for a schema.
const blockedRegistry = "schema_registry"

// errAwaitsSchema means that a batch must be fetched again without the partitions that
// wait for a schema.
var errAwaitsSchema = errors.New("a schema is not available")

// schemaError is a ValueDecoder's error, with the value that caused it.
type schemaError struct {
	error
	value []byte
}

func (e *schemaError) Unwrap() error { return e.error }

// awaitSchema blocks a partition until resumeDecodable finds its value decodable.
func (s *session) awaitSchema(p *part, e *schemaError) {
	p.undecoded = slices.Clone(e.value[:5]) // enough to request the schema
	s.narrow.forget(p)
	s.block(p, blockedRegistry, e.Error())
	s.kafka.pause([]*part{p})
}

// resumeDecodable retries the partitions whose schema has arrived. The others stay blocked
// without a retry, which would cost the running partitions a batch.
func (s *session) resumeDecodable(ctx context.Context) {
	for _, p := range s.parts {
		if p.undecoded == nil {
			continue
		}
		_, _, err := s.cfg.Values.AppendJSON(s.decoders[0].impatient(ctx), nil, p.undecoded)
		switch {
		case err == nil:
			s.log.Info("the Schema Registry has answered; resuming", "topic", p.topic, "partition", p.partition)
			p.undecoded, p.again = nil, time.Time{}
		case p.why != err.Error():
			s.block(p, blockedRegistry, err.Error())
		default:
			p.again = time.Now().Add(blockedWait)
		}
	}
}
