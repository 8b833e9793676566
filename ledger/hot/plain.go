package hot

import (
	"context"
	"slices"
	"sync"

	"github.com/redis/go-redis/v9"
)

// skipUnchanged drops the writes of duplicates whose entry Redis already holds. Format 2
// has no counter, so that is the usual case.
func (r *run) skipUnchanged(ctx context.Context, writes []write) []write {
	var names []string
	var asked []*write
	for i := range writes {
		if w := &writes[i]; !w.entry.Inserted && !w.entry.Closed && len(w.value) == compactSize {
			names, asked = append(names, w.key), append(asked, w)
		}
	}
	if len(names) == 0 {
		return writes
	}
	values, _ := r.hot.getAll(ctx, names) // the writes will report a failure
	for i, value := range values {
		asked[i].done, asked[i].absent = value == asked[i].value, value == ""
	}
	return slices.DeleteFunc(writes, func(w write) bool { return w.done })
}

// setCommand is one SET NX. Those in the pool are zero.
type setCommand struct {
	cmd  redis.BoolCmd
	args [6]any
}

var setCommands = sync.Pool{New: func() any { return new([]setCommand) }}

// setsAtOnce bounds the pooled commands, which the GC scans in every cycle.
const setsAtOnce = 1000

// setAbsent uses SET NX for keys that are probably free, and returns the writes that need
// the script. A free key has no tombstone or newer entry to protect.
func (r *run) setAbsent(ctx context.Context, writes []write) []write {
	if !slices.ContainsFunc(writes, func(w write) bool { return w.absent }) {
		return writes
	}
	for some := range slices.Chunk(writes, setsAtOnce) {
		r.pipelineSets(ctx, some)
	}
	return slices.DeleteFunc(writes, func(w write) bool { return w.done })
}

func (r *run) pipelineSets(ctx context.Context, writes []write) {
	cmds := setCommands.Get().(*[]setCommand)
	defer setCommands.Put(cmds)
	*cmds = slices.Grow((*cmds)[:0], len(writes))[:len(writes)]
	defer clear(*cmds)
	queued := make([]redis.Cmder, 0, len(writes))
	for i := range writes {
		if w, c := &writes[i], &(*cmds)[i]; w.absent {
			c.args = [...]any{"set", &w.key, &w.value, "px", &w.px, "nx"}
			c.cmd = *redis.NewBoolCmd(ctx, c.args[:]...)
			c.cmd.SetFirstKeyPos(1)
			queued = append(queued, &c.cmd)
		}
	}
	pipe := r.hot.client.Pipeline()
	_ = pipe.BatchProcess(ctx, queued...) // it only queues
	_, _ = pipe.Exec(ctx)                 // unsent commands go on to the script
	for i := range writes {
		set, err := (*cmds)[i].cmd.Result()
		// The script words a denied command as Check does.
		if writes[i].done = set; err != nil && !redis.IsPermissionError(err) {
			writes[i].done = true
			r.fail(1, err)
		}
	}
}
