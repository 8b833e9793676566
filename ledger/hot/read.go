package hot

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"
)

// perLookup extends a lookup's timeout for each key.
const perLookup = 50 * time.Microsecond

// read is getAll behind the circuit breaker. It fails only if every read failed.
func (h *Hot) read(ctx context.Context, names []string) ([]string, error) {
	if len(names) == 0 {
		return nil, nil
	}
	done, err := h.enter(ctx)
	if err != nil {
		return nil, err
	}
	defer h.leave()

	values, err := h.getAll(ctx, names)
	if values != nil {
		err = nil
	}
	done(err)
	return values, err
}

// getAll returns one value per name, "" if there is none or its read failed, or nil if all
// reads failed. It uses MGET unless the keys span Cluster slots or the ACL forbids it.
func (h *Hot) getAll(ctx context.Context, names []string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, h.timeout+time.Duration(len(names))*perLookup)
	defer cancel()
	if h.IsCluster() || len(names) == 1 || h.noMGet.Load() {
		return h.getEach(ctx, names)
	}
	args := append(make([]any, 0, 1+len(names)), "mget")
	for i := range names {
		args = append(args, &names[i]) // a pointer is boxed without allocating
	}
	cmd := redis.NewStringSliceCmd(ctx, args...)
	switch err := h.client.Process(ctx, cmd); {
	case err == nil:
		return cmd.Val(), nil
	case redis.IsPermissionError(err), redis.HasErrorPrefix(err, "CROSSSLOT"):
		h.noMGet.Store(true)
		return h.getEach(ctx, names)
	default:
		return nil, err
	}
}

// getEach sends a pipeline of GETs and checks each, because Exec returns only the first error.
func (h *Hot) getEach(ctx context.Context, names []string) (values []string, first error) {
	pipe := h.client.Pipeline()
	cmds := make([]*redis.StringCmd, len(names))
	for i, name := range names {
		cmds[i] = pipe.Get(ctx, name)
	}
	_, unsent := pipe.Exec(ctx)
	values, failed := make([]string, len(names)), 0
	for i, cmd := range cmds {
		value, err := cmd.Result()
		if err == nil && value == "" {
			err = unsent // the connection's login was refused, and only Exec says so
		}
		if values[i] = value; err != nil && !errors.Is(err, redis.Nil) && !redis.HasErrorPrefix(err, "WRONGTYPE") {
			failed, first = failed+1, cmp.Or(first, err)
		}
	}
	if failed == len(names) {
		return nil, first
	}
	return values, first
}
