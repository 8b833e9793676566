package cold

import (
	"context"

	"dedupledger/ledger"
)

const acceptedSQL = `
select x.i - 1
from unnest($1::uuid[], $2::integer[], $3::integer[], $4::bigint[], $5::bytea[]) with ordinality x (topic, part, epoch, o, payload, i)
where exists (
    select from dedup_ledger d -- by the index dedup_ledger_origin
    where uuid_hash_extended(d.origin_topic, d.origin_partition) / 2 + d.origin_offset / 256 = uuid_hash_extended(x.topic, x.part) / 2 + x.o / 256
      and (d.origin_topic, d.origin_partition, d.origin_epoch, d.origin_offset) = (x.topic, x.part, x.epoch, x.o) and d.closed_at is null offset 0)
   or exists (
    select from dedup_sighting d
    where d.payload_sha256 = x.payload and substr(d.payload_sha256, 1, 7) = substr(x.payload, 1, 7) and d.reason = 'correction'
      and (d.origin_topic, d.origin_partition, d.origin_epoch, d.origin_offset) = (x.topic, x.part, x.epoch, x.o) offset 0)`

// Accepted returns the indexes of the records that an earlier delivery registered as NEW or as a
// correction. It finds them by origin, so it needs no keys.
func (l *Ledger) Accepted(ctx context.Context, regs []ledger.Registration) ([]int, error) {
	var (
		topics             [][16]byte
		partitions, epochs []int32
		offsets            []int64
		payloads           [][]byte
	)
	for i := range regs {
		o := regs[i].Origin
		topics, partitions, epochs = append(topics, o.Topic), append(partitions, o.Partition), append(epochs, o.Epoch)
		offsets, payloads = append(offsets, o.Offset), append(payloads, regs[i].PayloadSHA256[:])
	}
	return column[int](ctx, l, "looking up redelivered records", acceptedSQL, topics, partitions, epochs, offsets, payloads)
}
