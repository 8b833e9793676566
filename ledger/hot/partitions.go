package hot

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"dedupledger/ledger"
)

const (
	partitionSize = 20                   // topic ID and partition
	partitionsTTL = 400 * 24 * time.Hour // the longest window
)

// partitionsSource adds to the list of partitions and returns it. KEYS: the list. ARGV: the
// partitions to add; PX.
const partitionsSource = `
local list = redis.call('GET', KEYS[1])
if not list or #list % 20 ~= 0 then
  list = ''
end
local known, all, both = {}, {}, list .. ARGV[1]
for i = 1, #both, 20 do
  local p = string.sub(both, i, i + 19)
  if not known[p] then
    known[p], all[#all + 1] = true, p
  end
end
list = table.concat(all)
redis.call('SET', KEYS[1], list, 'PX', ARGV[2])
return list
`

// NotePartitions implements ledger.PartitionCache. Like Lookup, it does not feed the circuit breaker.
func (h *Hot) NotePartitions(ctx context.Context, add []ledger.Partition) (all []ledger.Partition, err error) {
	if h.circuit.isOpen() {
		return nil, ErrCircuitOpen
	}
	added := make([]byte, 0, partitionSize*len(add))
	for _, p := range add {
		added = binary.BigEndian.AppendUint32(append(added, p.Topic[:]...), uint32(p.Partition)) //nolint:gosec // not negative
	}
	ctx, cancel := context.WithTimeout(ctx, h.timeout+time.Duration(len(add))*perEntry)
	defer cancel()
	call := invocation{[]string{h.base + "partitions"}, []any{added, cmp.Or(h.cap, partitionsTTL).Milliseconds()}}
	list, err := h.evalAll(ctx, redis.NewScript(partitionsSource), []invocation{call})[0].Text()
	if err != nil {
		return nil, fmt.Errorf("note partitions in Redis: %w", err)
	}
	for p := range slices.Chunk([]byte(list), partitionSize) {
		all = append(all, ledger.Partition{Topic: ledger.TopicID(p), Partition: int32(binary.BigEndian.Uint32(p[16:]))}) //nolint:gosec // as written
	}
	return all, nil
}
