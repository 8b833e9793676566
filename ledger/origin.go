package ledger

import (
	"crypto/sha1" //nolint:gosec // UUIDv5 is made of SHA-1
	"fmt"
	"strconv"

	"github.com/google/uuid"
)

// TopicID is Kafka's own identity of a topic (KIP-516): a topic that is deleted
// and created again has another one.
type TopicID [16]byte

// String is the id as a UUID, the spelling the tables use.
func (t TopicID) String() string { return uuid.UUID(t).String() }

// Partition identifies a partition by topic ID.
type Partition struct {
	Topic     TopicID
	Partition int32
}

func (p Partition) String() string { return fmt.Sprintf("%s/%d", p.Topic, p.Partition) }

// Position is the leader epoch and offset of the next record, like a committed offset in
// Kafka. Epochs are compared first.
type Position struct {
	Epoch  int32
	Offset int64
}

// Less reports whether p lies before q, epoch first.
func (p Position) Less(q Position) bool {
	return p.Epoch < q.Epoch || (p.Epoch == q.Epoch && p.Offset < q.Offset)
}

// Max returns the later position.
func (p Position) Max(q Position) Position {
	if p.Less(q) {
		return q
	}
	return p
}

func (p Position) String() string { return fmt.Sprintf("%d@%d", p.Offset, p.Epoch) }

// Ingress is the path by which a registration arrived.
type Ingress uint8

// Values of Ingress. The numbers are stored.
const (
	IngressKafka  Ingress = 1
	IngressAPI    Ingress = 2
	IngressImport Ingress = 3
)

// Origin identifies who registered a key first: a Kafka record by topic ID, partition,
// leader epoch and offset, or an API request by client and attempt. It never changes.
type Origin struct {
	Ingress         Ingress
	Topic           TopicID
	Partition       int32
	Epoch           int32
	Offset          int64
	Client, Attempt string
}

// At is the position of a Kafka record itself.
func (o Origin) At() Position { return Position{Epoch: o.Epoch, Offset: o.Offset} }

// Next returns the position after a Kafka record.
func (o Origin) Next() Position { return Position{Epoch: o.Epoch, Offset: o.Offset + 1} }

// ID is the dedup-id of what this origin registered: UUIDv5 (RFC 9562 §5.5) in
// the namespace of the topic id, over "partition/epoch/offset".
func (o Origin) ID() uuid.UUID {
	// Equivalent to uuid.NewSHA1, without allocating for every record.
	var text [len(o.Topic) + 10 + 1 + 10 + 1 + 19]byte
	b := append(text[:0], o.Topic[:]...)
	b = append(strconv.AppendInt(b, int64(o.Partition), 10), '/')
	b = append(strconv.AppendInt(b, int64(o.Epoch), 10), '/')
	sum := sha1.Sum(strconv.AppendInt(b, o.Offset, 10)) //nolint:gosec // UUIDv5 is made of SHA-1
	id := uuid.UUID(sum[:16])
	id[6] = id[6]&0x0f | 5<<4
	id[8] = id[8]&0x3f | 0x80
	return id
}
