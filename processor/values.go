package processor

import (
	"context"
	"errors"
	"slices"
	"time"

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

// namesSchema reports whether a value starts like the registry's wire format: a zero
// byte and a schema ID of four bytes.
func namesSchema(value []byte) bool { return len(value) >= 5 && value[0] == 0 }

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
		now, cancel := context.WithCancel(ctx)
		cancel()
		_, _, err := s.cfg.Values.AppendJSON(now, nil, p.undecoded)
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
