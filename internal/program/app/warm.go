package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"dedupledger/internal/config"
	"dedupledger/internal/config/clients"
	"dedupledger/internal/program/command/warm"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
	"dedupledger/ledger/hot"
)

// warmTimeout replaces redis.timeout, which is tuned for waiting API callers.
const warmTimeout = 5 * time.Second

// ErrNoScope means that the pattern given to Warm matches no scope.
var ErrNoScope = errors.New("no scope of the ledger matches; write TENANT:FLOW, TENANT:NAMESPACE for flows that share one, or a glob such as 'acme:*'")

// Warm caches the live rows of the matching ledger scopes (all if match is nil). The
// caller sets o.Rate and o.Say.
func Warm(ctx context.Context, cfg *config.Config, match func(string) bool, o *warm.Order, log *slog.Logger) (*warm.Report, error) {
	l, home, err := openAdmitted(ctx, cfg, "dedup warm", reachesRedis, log)
	if err != nil {
		return nil, err
	}
	defer l.Close()
	if o.Scopes, err = matching(ctx, l, match); err != nil {
		return nil, err
	}
	to, err := openCacheWriter(cfg, home.Cache.String(), log)
	if err != nil {
		return nil, err
	}
	defer func() { _ = to.hot.Close() }()
	if err := to.explain(ctx, to.hot.Check(ctx)); err != nil {
		return nil, err
	}
	o.From, o.To = l, to
	return warm.Run(ctx, o)
}

func matching(ctx context.Context, l *cold.Ledger, match func(string) bool) ([]string, error) {
	if match == nil {
		return nil, nil
	}
	scopes, err := l.Scopes(ctx)
	if err != nil {
		return nil, err
	}
	if scopes = slices.DeleteFunc(scopes, func(s string) bool { return !match(s) }); len(scopes) == 0 {
		return nil, ErrNoScope
	}
	return scopes, nil
}

// cacheWriter writes to Redis and adds the fix to its errors.
type cacheWriter struct {
	hot    *hot.Hot
	config config.Redis
}

func openCacheWriter(cfg *config.Config, ledgerID string, log *slog.Logger) (*cacheWriter, error) {
	hot.RouteLibraryLog(log.With("component", "redis"))
	c := hotConfig(cfg, ledgerID, nil) // no logger: the command prints the error
	c.Timeout = max(c.Timeout, warmTimeout)
	c.Compact = c.FastQueue == 0 // reservations see only format 1, and a fast scope may hold Kafka rows
	h, err := hot.Open(c)
	if err != nil {
		return nil, fmt.Errorf("preparing redis: %w", err)
	}
	return &cacheWriter{h, cfg.Redis}, nil
}

// PutEntries implements ledger.CacheWriter.
func (w *cacheWriter) PutEntries(ctx context.Context, now ledger.Clock, facts []ledger.CacheEntry) ([]ledger.CacheMismatch, error) {
	witnesses, err := w.hot.PutEntries(ctx, now, facts)
	return witnesses, w.explain(ctx, err)
}

func (w *cacheWriter) explain(ctx context.Context, err error) error {
	c := w.config
	repair := "start it or check redis.addrs"
	switch {
	case err == nil, errors.Is(err, ledger.ErrOver):
		return err
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case redis.IsOOMError(err):
		repair = "it is full: raise its maxmemory, or narrow --scope"
	case redis.IsPermissionError(err):
		// hot.Grant would revoke the permissions that durability: fast adds.
		repair = "grant: ACL SETUSER " + cmp.Or(c.Username, "default") + " " + strings.Join(hot.Rules(c.Prefix, w.hot.IsCluster()), " ")
	}
	return fmt.Errorf("cannot write to Redis at %s (%s): %w", strings.Join(c.Addrs, ","), cmp.Or(clients.ExplainRedis(c, err), repair), err)
}
