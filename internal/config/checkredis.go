package config

import "slices"

// UsesRedis is a required key of Load that marks a command which connects to Redis if
// redis.addrs is set.
const UsesRedis = "redis"

// checkRedis refuses settings that need Redis when there is none.
func (l *loader) checkRedis() {
	const addrs = "redis.addrs"
	c := l.config
	if len(c.Redis.Addrs) > 0 || !slices.Contains(l.required, UsesRedis) || !l.ok(addrs) {
		return
	}
	for i := range c.Flows {
		if r := &c.Flows[i]; r.IsFast() {
			l.report(r.Path+".durability", "", r.Durability.Value, "needs Redis; set redis.addrs, or write strict")
			l.problems[len(l.problems)-1].At = r.Durability.At
		}
	}
	for _, path := range []string{"redis.master_name", "redis.username", "redis.password", "redis.password_file"} {
		if l.written[path].Text != "" {
			l.report(addrs, path, "", "must be set with "+path+", here or in DEDUP_REDIS_ADDRS")
			return
		}
	}
}
