package avro

import (
	"context"
	"fmt"
	"maps"
	"math"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/topics"
)

const (
	// Bounds of the cache: its entries, and the text of their schemas.
	maxSchemas     = 4096
	maxSchemaBytes = 32 << 20

	retryFailure = time.Second
	// An ID without a usable schema is asked for again after retryUnknown, and later if the
	// registry is slow: a batch with many such IDs must get through before the first expires.
	retryUnknown = 5 * time.Second
	slowFactor   = 2000
	// After a wait in vain, a topic's other unknown IDs are refused at once for this long.
	noWaitPeriod = 10 * time.Minute

	maxScratchKept = 1 << 20
)

// name is a schema as the records of one topic name it.
type name struct {
	topic string // "" if unknown
	ref   topics.SchemaRef
}

// subject is the one under which serializers register a topic's schemas by default.
func (n name) subject() string {
	if n.topic == "" {
		return ""
	}
	return n.topic + "-value"
}

// schema is the registry's answer for an ID. It is immutable.
type schema struct {
	root *node  // nil for JSON Schema, or with code or err
	code string // why values of this ID cannot be decoded
	err  error  // why there is no answer
	size int
	// missing says that the registry lacks the schema or a reference, and since when it is awaited.
	missing bool
	since   time.Time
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
	schemas  map[name]*schema
	size     int
	requests map[name]chan struct{} // closed when the answer is in schemas
	noWait   map[string]time.Time   // by topic: the end of its noWaitPeriod
}

// NewDecoder returns a Decoder. It connects when a value names a schema that it lacks.
func NewDecoder(r *Registry) *Decoder {
	return &Decoder{
		registry: r, schemas: map[name]*schema{}, requests: map[name]chan struct{}{}, noWait: map[string]time.Time{},
		transcoders: sync.Pool{New: func() any { return new(transcoder) }},
	}
}

// AppendJSON implements decode.ValueDecoder. Without a topic, IDs are those of the default context.
func (d *Decoder) AppendJSON(ctx context.Context, dst, value []byte) (json []byte, code string, err error) {
	ref, body, ok := topics.SchemaOf(&kgo.Record{Value: value})
	if !ok {
		return dst, topics.CodeAvroTruncated, nil
	}
	return d.AppendBodyJSON(ctx, dst, "", ref, body)
}

// AppendBodyJSON implements decode.BodyDecoder.
func (d *Decoder) AppendBodyJSON(ctx context.Context, dst []byte, topic string, ref topics.SchemaRef, body []byte) (json []byte, code string, err error) {
	if ref.ID > math.MaxInt32 { // a registry would not even parse the request
		return dst, topics.CodeAvroUnknownSchema, nil
	}
	s := d.schema(ctx, name{topic, ref})
	switch {
	case s.err != nil || s.code != "":
		return dst, s.code, s.err
	case s.root == nil:
		return append(dst, body...), "", nil
	}
	t := d.transcoders.Get().(*transcoder)
	json, code = t.transcode(dst, s.root, body)
	if cap(t.scratch) <= maxScratchKept {
		d.transcoders.Put(t)
	}
	return json, code, nil
}

// schema returns the answer for an ID, waiting for it until ctx ends.
func (d *Decoder) schema(ctx context.Context, id name) *schema {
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
			return &schema{err: fmt.Errorf("the Schema Registry at %s has not answered for schema %s yet", d.registry.url(), id.ref)}
		}
	}
}

// request asks the registry in the background, unless that is under way or done.
func (d *Decoder) request(ctx context.Context, id name) <-chan struct{} {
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
		s := d.awaited(id, d.registry.fetch(context.WithoutCancel(ctx), id), time.Now())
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

// awaited turns the answer that a schema is missing into a failure, until it has been missing
// for UnknownWait: a replica of the registry may lag behind the producer.
//
// A failure blocks the partition. So that a producer of many unknown IDs cannot keep it
// blocked, a wait in vain is followed by a period without new waits on that topic.
func (d *Decoder) awaited(id name, s *schema, now time.Time) *schema {
	if !s.missing {
		return s
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	since := now
	switch old := d.schemas[id]; {
	case old != nil && !old.since.IsZero():
		since = old.since
	case old != nil && old.missing, now.Before(d.noWait[id.topic]):
		return s
	}
	if now.Sub(since) >= d.registry.UnknownWait {
		d.noWait[id.topic] = now.Add(noWaitPeriod)
		return s
	}
	return &schema{since: since, err: fmt.Errorf("the Schema Registry at %s lacks schema %s or one that it refers to "+
		"(Karapace also says so if the login may not read the subject): %w", d.registry.url(), id.ref, topics.ErrSchemaPending)}
}

// keep caches an answer. If the cache is full, IDs without a schema go first, so that
// random bytes cannot displace the schemas in use.
func (d *Decoder) keep(id name, s *schema) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.requests, id)
	if len(d.schemas) >= maxSchemas {
		maps.DeleteFunc(d.schemas, func(_ name, old *schema) bool { return !old.until.IsZero() && old.since.IsZero() })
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
