package avro

import (
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"sync"
	"time"

	"dedupledger/topics"
)

const (
	headerSize = 5 // a zero byte and the schema ID

	// Bounds of the cache: its entries, and the text of their schemas.
	maxSchemas     = 4096
	maxSchemaBytes = 32 << 20

	retryFailure = time.Second
	// An ID without a usable schema is asked for again after retryUnknown, and later if the
	// registry is slow: a batch with many such IDs must get through before the first expires.
	retryUnknown = 5 * time.Second
	slowFactor   = 2000

	maxScratchKept = 1 << 20
)

// schema is the registry's answer for an ID. It is immutable.
type schema struct {
	root *node  // nil for JSON Schema, or with code or err
	code string // why values of this ID cannot be decoded
	err  error  // why there is no answer
	size int
	// until is when to ask again; zero for a schema, which never changes.
	until time.Time
}

func (s *schema) current() bool { return s != nil && (s.until.IsZero() || time.Now().Before(s.until)) }

// Decoder decodes values with the schemas of a registry. It is safe for concurrent use and
// needs no closing: a request ends with its timeout at the latest.
type Decoder struct {
	registry    *Registry
	transcoders sync.Pool

	mu       sync.RWMutex
	schemas  map[uint32]*schema
	size     int
	requests map[uint32]chan struct{} // closed when the answer is in schemas
}

// NewDecoder returns a Decoder. It connects when a value names a schema that it lacks.
func NewDecoder(r *Registry) *Decoder {
	return &Decoder{
		registry: r, schemas: map[uint32]*schema{}, requests: map[uint32]chan struct{}{},
		transcoders: sync.Pool{New: func() any { return new(transcoder) }},
	}
}

// AppendJSON implements processor.ValueDecoder.
func (d *Decoder) AppendJSON(ctx context.Context, dst, value []byte) (json []byte, code string, err error) {
	if len(value) < headerSize {
		return dst, topics.CodeAvroTruncated, nil
	}
	id := binary.BigEndian.Uint32(value[1:])
	if id > math.MaxInt32 { // a registry would not even parse the request
		return dst, topics.CodeAvroUnknownSchema, nil
	}
	s := d.schema(ctx, id)
	switch {
	case s.err != nil || s.code != "":
		return dst, s.code, s.err
	case s.root == nil:
		return append(dst, value[headerSize:]...), "", nil
	}
	t := d.transcoders.Get().(*transcoder)
	json, code = t.transcode(dst, s.root, value[headerSize:])
	if cap(t.scratch) <= maxScratchKept {
		d.transcoders.Put(t)
	}
	return json, code, nil
}

// schema returns the answer for an ID, waiting for it until ctx ends.
func (d *Decoder) schema(ctx context.Context, id uint32) *schema {
	for {
		d.mu.RLock()
		s := d.schemas[id]
		d.mu.RUnlock()
		if s.current() {
			return s
		}
		select {
		case <-d.request(ctx, id):
		case <-ctx.Done():
			if s != nil && s.err != nil {
				return s // the last failure says more
			}
			return &schema{err: fmt.Errorf("the Schema Registry at %s has not answered for schema %d yet", d.registry.url(), id)}
		}
	}
}

// request asks the registry in the background, unless that is under way or done.
func (d *Decoder) request(ctx context.Context, id uint32) <-chan struct{} {
	d.mu.Lock()
	defer d.mu.Unlock()
	if done := d.requests[id]; done != nil {
		return done
	}
	done := make(chan struct{})
	if d.schemas[id].current() {
		close(done)
		return done
	}
	d.requests[id] = done
	go func() {
		defer close(done)
		began := time.Now()
		s := d.registry.fetch(context.WithoutCancel(ctx), int(id))
		switch {
		case s.err != nil:
			s.until = time.Now().Add(retryFailure)
		case s.code != "":
			s.until = time.Now().Add(min(retryUnknown+slowFactor*time.Since(began), time.Hour))
		}
		d.keep(id, s)
	}()
	return done
}

// keep caches an answer. If the cache is full, IDs without a schema go first, so that
// random bytes cannot displace the schemas in use.
func (d *Decoder) keep(id uint32, s *schema) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.requests, id)
	if len(d.schemas) >= maxSchemas {
		maps.DeleteFunc(d.schemas, func(_ uint32, old *schema) bool { return !old.until.IsZero() })
	}
	for other, old := range d.schemas {
		if len(d.schemas) < maxSchemas && d.size+s.size <= maxSchemaBytes {
			break
		}
		d.size -= old.size
		delete(d.schemas, other)
	}
	d.schemas[id], d.size = s, d.size+s.size
}
