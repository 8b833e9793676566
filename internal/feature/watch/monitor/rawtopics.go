package monitor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"dedupledger/internal/config"
	"dedupledger/internal/config/clients"
	"dedupledger/internal/core/acl"
	"dedupledger/topics"
)

var errNoRawTopic = errors.New("no raw topic yet")

// RequireRawTopic fails unless a raw topic is visible, and logs those that are.
func (r *ACLChecker) RequireRawTopic(ctx context.Context, k config.Kafka, log *slog.Logger) error {
	all, err := r.list(ctx)
	if err != nil {
		return fmt.Errorf("listing topics at %v: %w", k.Brokers, clients.ExplainKafka(k, err))
	}
	raw := slices.DeleteFunc(all.Names(), func(name string) bool { return !r.router.IsRaw(name) })
	if len(raw) == 0 {
		return fmt.Errorf("%w: none matches topics.raw %q; create one with: dedup topics ensure RAW-TOPIC; if it exists but is hidden, grant: %s",
			errNoRawTopic, r.router.Pattern(), r.who.Commands(acl.Raw(r.router.RawNames()))[0])
	}
	layout, err := topics.Check(ctx, r.adm, r.router, raw...)
	if layout == nil {
		return clients.ExplainKafka(k, err)
	}
	total := 0
	for _, name := range raw {
		total += int(layout.Count(name))
	}
	log.Info("raw topics", "topics", raw, "partitions", total)
	return nil
}
