package hot

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/google/uuid"
	"github.com/redis/go-redis/v9"

	"dedupledger/ledger"
)

// listSource defines the function that appends an attempt to a row's list. row is its first-seen
// and attempt a hash, 8 bytes each. It returns the ordinal of ledger.AttemptCache, and a second call
// with the same attempt changes nothing. Each call copies the list, so it ends at 1,000.
const listSource = `
local function add(name, row, attempt, known, keep, px)
  local list = redis.call('GET', name)
  if not list or string.sub(list, 1, 8) ~= row then
    list = row
  end
  local at = string.find(list, attempt, 9, true)
  local n = #list / 8 - 1
  if at then
    return (1 - at) / 8
  elseif n >= tonumber(keep) then
    return n + 1
  elseif n < tonumber(known) or n >= 1000 then
    return 0
  end
  redis.call('SET', name, list .. attempt, 'PX', px)
  return n + 1
end
`

// attemptSource lists one attempt. KEYS: the list. ARGV: the other parameters of add.
const attemptSource = listSource + `return add(KEYS[1], unpack(ARGV))`

// recallSource returns an entry and an ordinal. It lists the attempt if the entry is that of an API row
// with the same raw payload and another attempt. KEYS: the entry and the list. Byte positions are as in putSource.
const recallSource = listSource + `
local payload, attempt, known, keep, now, longest = unpack(ARGV)
local entry = redis.call('GET', KEYS[1]) or ''
local function number(from, to)
  local n = 0
  for i = from, to do
    n = n * 256 + string.byte(entry, i)
  end
  return n
end

local version, flags, _, ingress = string.byte(entry, 1, 4)
local equal = string.sub(entry, 57) == payload and version == 1 and flags % 4 == 0 and ingress == 2
if not equal or string.sub(entry, 29, 36) == attempt then
  return {entry, 0}
end

local px = math.min(math.floor((number(45, 52) - tonumber(now)) / 1000), tonumber(longest))
if px <= 0 then
  return {entry, 0}
end
known = math.max(tonumber(known), number(53, 56))
return {entry, add(KEYS[2], string.sub(entry, 5, 12), attempt, known, keep, string.format('%.0f', px))}
`

func (h *Hot) attemptsKey(scope, key string) string { return h.compactKey(scope, key) + "+" }

// AddAttempts implements ledger.AttemptCache in one pipeline. It follows a successful read
// and does not feed the circuit breaker, so a full Redis goes on answering reads.
func (h *Hot) AddAttempts(ctx context.Context, now ledger.Clock, keep int, duplicates []ledger.NamedDuplicate) []int64 {
	calls, indexes := make([]invocation, 0, len(duplicates)), make([]int, 0, len(duplicates))
	elapsed := now.Elapsed(h.now())
	for i, d := range duplicates {
		f := d.Entry
		if px := ttl(f, now, elapsed, h.cap); px > 0 && f.Origin != Short(d.Origin) {
			row := binary.BigEndian.AppendUint64(nil, uint64(f.FirstSeenAt.UnixMicro()))
			attempt := shortOrigin(d.Origin, uuid.Nil)
			calls = append(calls, invocation{[]string{h.attemptsKey(f.Scope, f.Key)}, []any{row, attempt[16:24], d.Known, keep, px}})
			indexes = append(indexes, i)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, h.timeout+time.Duration(len(calls))*perEntry)
	defer cancel()
	ordinals := make([]int64, len(duplicates))
	for j, cmd := range h.evalAll(ctx, h.addAttempt, calls) {
		ordinals[indexes[j]], _ = cmd.Int64() // 0 leaves the request to PostgreSQL
	}
	return ordinals
}

// GetAttempt implements ledger.AttemptReader. In a Cluster it only reads, because the entry and
// the list are in different hash slots.
func (h *Hot) GetAttempt(ctx context.Context, now ledger.Clock, keep int, known int64, c *ledger.Request) (ledger.CacheEntry, int64, error) {
	if !h.IsCluster() && !h.oneKeyScripts.Load() {
		value, ordinal, err := h.runGet(ctx, h.getCall(now, keep, known, c))
		if !isReply(err) {
			return h.entryOf(c.Keys[0], value), ordinal, err
		}
		if redis.HasErrorPrefix(err, "CROSSSLOT") {
			h.oneKeyScripts.Store(true)
		}
	}

	// A Redis that refuses the script, as a full one does, may still answer reads.
	entries, err := h.GetEntries(ctx, c.Keys[:1])
	if err != nil {
		return ledger.CacheEntry{}, 0, err
	}
	return entries[0], 0, nil
}

func (h *Hot) getCall(now ledger.Clock, keep int, known int64, c *ledger.Request) invocation {
	key := c.Keys[0]
	attempt := shortOrigin(c.Origin, uuid.Nil)
	elapsed := now.Elapsed(h.now())
	endless := &ledger.CacheEntry{Scope: key.Scope, ExpiresAt: now.Postgres.Add(math.MaxInt64)}
	longest := ttl(endless, now, elapsed, h.cap)

	return invocation{
		[]string{h.key(key.Scope, key.Key), h.attemptsKey(key.Scope, key.Key)},
		[]any{c.PayloadSHA256[:], attempt[16:24], known, keep, now.Postgres.Add(elapsed).UnixMicro(), longest},
	}
}

// runGet runs recallSource behind the circuit breaker.
func (h *Hot) runGet(ctx context.Context, call invocation) (value string, ordinal int64, err error) {
	done, err := h.enter(ctx)
	if err != nil {
		return "", 0, err
	}
	defer h.leave()

	limited, cancel := context.WithTimeout(ctx, h.timeout+perEntry)
	defer cancel()
	reply, err := h.recall.Run(limited, h.client, call.keys, call.args...).Slice()

	if isReply(err) {
		done(context.Canceled) // no outcome: the read that follows has one
		return "", 0, err
	}
	done(err)
	if err != nil {
		return "", 0, fmt.Errorf("read a cache entry from Redis: %w", err)
	}

	value, _ = reply[0].(string)
	ordinal, _ = reply[1].(int64)
	return value, ordinal, nil
}

// isReply reports whether Redis itself has answered with err.
func isReply(err error) bool {
	_, is := errors.AsType[redis.Error](err)
	return is
}
