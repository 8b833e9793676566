package hot

// putSource writes an entry unless a newer one or its tombstone exists, and returns the
// old value or "" (nil would allocate a client error). KEYS: the key. ARGV: value, PX in
// milliseconds, and the latest plausible first-seen in microseconds.
//
// A script is needed because a SET after a separate GET could overwrite a new tombstone.
// It uses one key, so it works in a Cluster. Values of another type are replaced.
//
// Redis 7.0 does not name a command denied inside a script, so the script finds it with acl_check_cmd.
//
// Byte positions are one higher than in the package documentation: Lua counts from 1.
const putSource = `
local function seen(v)
  local a, b, c, d, e, f, g, h = string.byte(v, 5, 12)
  return ((((((a * 256 + b) * 256 + c) * 256 + d) * 256 + e) * 256 + f) * 256 + g) * 256 + h
end
local function failed(reply, ...)
  if redis.acl_check_cmd and not redis.acl_check_cmd(...) then
    return redis.error_reply("NOPERM this user may call the script, but not " .. select(1, ...) .. " on key " .. KEYS[1] .. " in it")
  end
  return reply
end
local new = ARGV[1]
local was = redis.pcall('GET', KEYS[1])
if type(was) == 'table' and was.err and string.sub(was.err, 1, 9) ~= 'WRONGTYPE' then
  return failed(was, 'GET', KEYS[1])
elseif type(was) ~= 'string' then
  was = ''
elseif #was == #new and string.byte(was, 1) == string.byte(new, 1) and seen(was) <= tonumber(ARGV[3]) then
  if seen(was) > seen(new) then
    return was
  end
  local closed = string.byte(was, 2) % 2 == 1
  if closed and string.byte(new, 2) % 2 == 0 and string.sub(was, 3, 44) == string.sub(new, 3, 44) then
    return was
  end
end
local set = redis.pcall('SET', KEYS[1], new, 'PX', ARGV[2])
if set.err then
  return failed(set, 'SET', KEYS[1], new, 'PX', ARGV[2])
end
return was
`
