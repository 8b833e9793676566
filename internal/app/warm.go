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
	"dedupledger/internal/connect/clients"
	"dedupledger/internal/warm"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
	"dedupledger/ledger/hot"
)

// warmTimeout stands in for redis.timeout, which is short because callers wait.
const warmTimeout = 5 * time.Second

// ErrNoScope says that Warm was given a pattern that selects nothing.
var ErrNoScope = errors.New("no scope of the ledger matches; write TENANT:FLOW, TENANT:NAMESPACE for flows that share one, or a glob as 'acme:*'")

// Warm fills Redis with the live rows of the ledger scopes that match (nil: all). Of o
// it needs Rate and Say. Its error is ErrNoScope or another sentence.
func Warm(ctx context.Context, cfg *config.Config, match func(string) bool, o *warm.Order, log *slog.Logger) (*warm.Report, error) {
	l, err := openLedger(ctx, cfg, "dedup warm", log)
	if err != nil {
		return nil, err
	}
	defer l.Close()
	if o.Scopes, err = matching(ctx, l, match); err != nil {
		return nil, err
	}
	to, err := openWarmed(cfg, l.ID().String(), log)
	if err != nil {
		return nil, err
	}
	defer func() { _ = to.hot.Close() }() // every write was answered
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

// warmed is the hot tier for a command: its errors name the repair.
type warmed struct {
	hot    *hot.Hot
	config config.Redis
}

func openWarmed(cfg *config.Config, ledgerID string, log *slog.Logger) (*warmed, error) {
	hot.RouteLibraryLog(log.With("component", "redis"))
	c := hotConfig(cfg, ledgerID, nil) // the error is said once, by the command
	c.Timeout = max(c.Timeout, warmTimeout)
	h, err := hot.Open(c)
	if err != nil {
		return nil, fmt.Errorf("preparing redis: %w", err)
	}
	return &warmed{h, cfg.Redis}, nil
}

// Remember is ledger.Rememberer.
func (w *warmed) Remember(ctx context.Context, now ledger.Clock, facts []ledger.Fact) ([]ledger.Witness, error) {
	witnesses, err := w.hot.Remember(ctx, now, facts)
	return witnesses, w.explain(ctx, err)
}

func (w *warmed) explain(ctx context.Context, err error) error {
	c := w.config
	repair := "check that it runs, and redis.addrs"
	switch {
	case err == nil, errors.Is(err, ledger.ErrOver):
		return err
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case redis.IsOOMError(err):
		repair = "it is full: raise its maxmemory, or narrow --scope"
	case redis.IsPermissionError(err):
		// Not hot.Grant, which would take away the rights that durability: fast adds.
		repair = "grant: ACL SETUSER " + cmp.Or(c.Username, "default") + " " + strings.Join(hot.Rules(c.Prefix, len(c.Addrs) > 1 && c.MasterName == ""), " ")
	}
	return fmt.Errorf("cannot write to Redis at %s (%s): %w", strings.Join(c.Addrs, ","), cmp.Or(clients.ExplainRedis(c, err), repair), err)
}
