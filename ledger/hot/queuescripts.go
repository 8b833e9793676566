package hot

import (
	"context"

	"github.com/redis/go-redis/v9"
)

// allowedSource is the queue scripts' prelude. It names a denied command, which Redis 7.0 does not.
const allowedSource = `
local function call(...)
  local reply = redis.pcall(...)
  if type(reply) ~= 'table' or not reply.err then
    return reply
  end
  if redis.acl_check_cmd and not redis.acl_check_cmd(...) then
    error(redis.error_reply("NOPERM this user may call the script, but not " .. select(1, ...) .. " in it"))
  end
  error(reply)
end
`

// reserveSource reserves a free key and queues its row. KEYS: the key and its slot's
// stream. ARGV: the value (empty to only mark the key), its PX, the stream's limit, and
// linger in milliseconds. It returns "=" and the existing value, "+" and the entry ID, or
// "r" for marked.
//
// A mark lasts the whole window, because its cache entry may never arrive. An existing
// value is extended so that it outlives a query to PostgreSQL.
//
// Scripts do not roll back, so the row is queued before the key is set. The stream's TTL
// is the longest window, 400 days.
const reserveSource = allowedSource + `
local was = call('GET', KEYS[1])
if was then
  call('PEXPIRE', KEYS[1], was == 'reserved' and ARGV[2] or ARGV[4], 'GT')
  return '=' .. was
end
if ARGV[1] == '' or call('XLEN', KEYS[2]) >= tonumber(ARGV[3]) then
  call('SET', KEYS[1], 'reserved', 'PX', ARGV[2])
  return 'r'
end
local id = call('XADD', KEYS[2], '*', 'row', ARGV[1])
call('PEXPIRE', KEYS[2], '34560000000')
call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
return '+' .. id
`

// takeSource reads entries through the consumer group, creating it if needed. KEYS: the
// stream. ARGV: the maximum count and the idle milliseconds before redelivery. It returns
// IDs and values alternately.
//
// All processes share one consumer name, so names do not accumulate. The script runs even
// when Redis is out of memory, because draining frees memory.
const takeSource = "#!lua flags=allow-oom" + allowedSource + `
if call('XLEN', KEYS[1]) == 0 then
  return {}
end
local left = redis.pcall('XAUTOCLAIM', KEYS[1], 'drain', 'any', ARGV[2], '0', 'COUNT', ARGV[1])
if left.err then
  if string.find(left.err, 'NOGROUP') then
    call('XGROUP', 'CREATE', KEYS[1], 'drain', '0')
  end
  left = call('XAUTOCLAIM', KEYS[1], 'drain', 'any', ARGV[2], '0', 'COUNT', ARGV[1])
end
local out = {}
local function add(entries)
  for _, entry in ipairs(entries) do
    out[#out + 1] = entry[1]
    out[#out + 1] = entry[2][2]
  end
end
add(left[2])
local room = tonumber(ARGV[1]) - #left[2]
local read = room > 0 and call('XREADGROUP', 'GROUP', 'drain', 'any', 'COUNT', room, 'STREAMS', KEYS[1], '>')
if read then
  add(read[1][2])
end
return out
`

// ackSource removes entries. KEYS: the stream. ARGV: their IDs. It deletes first, because
// an acknowledged but undeleted entry would stay forever.
const ackSource = allowedSource + `
call('XDEL', KEYS[1], unpack(ARGV))
return call('XACK', KEYS[1], 'drain', unpack(ARGV))
`

// invocation is one call of a script.
type invocation struct {
	keys []string
	args []any
}

// evalAll runs a script many times in one pipeline, by its source where a node does not
// know its hash. Each command has its own answer or error.
func (h *Hot) evalAll(ctx context.Context, script *redis.Script, calls []invocation) []*redis.Cmd {
	cmds := make([]*redis.Cmd, len(calls))
	pipe := h.client.Pipeline()
	for i, c := range calls {
		cmds[i] = script.EvalSha(ctx, pipe, c.keys, c.args...)
	}
	send(ctx, pipe, cmds)
	for i, c := range calls {
		if err := cmds[i].Err(); err != nil && redis.HasErrorPrefix(err, "NOSCRIPT") {
			cmds[i] = script.Eval(ctx, pipe, c.keys, c.args...)
		}
	}
	send(ctx, pipe, cmds)
	return cmds
}

// send copies the pipeline's error to unsent commands, because only Exec reports a refused login.
func send(ctx context.Context, pipe redis.Pipeliner, cmds []*redis.Cmd) {
	_, err := pipe.Exec(ctx)
	for _, cmd := range cmds {
		if err != nil && cmd.Err() == nil && cmd.Val() == nil {
			cmd.SetErr(err)
		}
	}
}
