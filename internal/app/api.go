package app

import (
	"context"
	"fmt"
	"math"
	"net/netip"
	"time"

	"dedupledger/internal/api"
	"dedupledger/internal/api/auth"
	"dedupledger/internal/explain"
	"dedupledger/internal/places"
	"dedupledger/internal/rules"
	"dedupledger/ledger"
	"dedupledger/processor"
)

// So many registrations of API calls may wait for Redis, with so many facts (some 10 MB):
// most have one, those of /batch hundreds.
const (
	apiQueue = 1024
	apiFacts = 32_000
)

// openDoor reads the tokens, before anything is listened on.
func (a *app) openDoor(ctx context.Context) (*auth.Door, error) {
	c := a.Config.HTTP
	if a.front == nil {
		return nil, nil //nolint:nilnil // there is no API
	}
	d := &auth.Door{UserHeader: c.UserHeader}
	for _, text := range c.TrustedProxies {
		p, err := prefix(text)
		if err != nil {
			return nil, fmt.Errorf("http.trusted_proxies: %w", err)
		}
		d.Proxies = append(d.Proxies, p)
	}
	if c.TokensFile == "" {
		a.Log.Info("no tokens are set (http.tokens_file): the API serves calls over loopback only")
		return d, nil
	}
	file, err := auth.Open(c.TokensFile, a.Log.With("component", "api"))
	if err != nil {
		return nil, err
	}
	d.File = file
	a.beside(ctx, "tokens", file.Watch)
	return d, nil
}

// prefix reads a network, or the address of one host.
func prefix(text string) (netip.Prefix, error) {
	if addr, err := netip.ParseAddr(text); err == nil {
		return netip.PrefixFrom(addr, addr.BitLen()), nil
	}
	return netip.ParsePrefix(text)
}

// openAPI opens the API behind its front: PostgreSQL and Redis are there, and the
// rules of this process are the active ones.
func (a *app) openAPI(ctx context.Context, door *auth.Door, set *rules.Set) error {
	if a.front == nil {
		return nil
	}
	gate := ledger.GateAPI
	tiers := ledger.NewTiers(ledger.TiersConfig{
		Cold: a.cold, Hot: a.hot, Witnesses: a.cold, Queue: apiQueue, Facts: apiFacts, Paced: true,
		Log: a.Log.With("component", "hot"), Observe: a.metrics.observe(gate),
	})
	a.metrics.show(gate, tiers)
	a.cleanup.onStop("facts of the API", tiers.Close)
	observe, err := requestMetrics(a.reg)
	if err != nil {
		return err
	}
	c := a.Config.HTTP
	calls := a.calls(ctx, tiers, a.metrics.observe(gate))
	input, err := a.Config.Input()
	if err != nil {
		return fmt.Errorf("compiling how records are read: %w", err)
	}
	router, err := a.Config.Router()
	if err != nil {
		return fmt.Errorf("compiling the topic names: %w", err)
	}
	handler := api.New(api.Config{
		Auth: door, Rules: rules.NewKeyer(set), Ledger: calls, Withdraw: calls, LedgerID: a.cold.ID(),
		Ask: a.cold, Dismiss: a.cold, Record: a.cold, Acted: actMetrics(a.reg), Records: a.records(router), Kind: router.Kind,
		Judge:         &processor.Again{Router: router, Input: input, Keyer: rules.NewKeyer(set), MaxRecord: a.Config.Topics.MaxRecordBytes},
		Flows:         explain.Flows{Set: set, Input: input},
		DefaultTenant: c.DefaultTenant, MaxBody: c.MaxBody, BatchLimit: c.BatchLimit, CallTimeout: c.CallTimeout,
		Log: a.Log.With("component", "api"), Observe: observe, Count: a.verdicts.Count,
	})
	a.beside(ctx, "rules of the API", a.watchAPIRules)
	a.front.open(handler)
	a.cleanup.onStop("requests", a.front.stop)
	return nil
}

// records reads single records of Kafka, which need not be there; nil where the
// configuration names none.
func (a *app) records(r routerType) api.Records {
	if len(a.Config.Kafka.Brokers) == 0 {
		return nil
	}
	c := a.Config.Kafka
	reader := places.New(places.Config{
		Client: append(KafkaOptions(c), a.ClientOptions...), Router: r, Principal: a.principal(), Within: a.Config.HTTP.SearchTimeout,
		Most:    int(min(2*a.Config.Topics.MaxRecordBytes, math.MaxInt32)), // a batch of the largest record, and what it was packed with
		Explain: func(err error) error { return ExplainKafka(c, err) },
	})
	a.cleanup.onStop("records", func(context.Context) error { reader.Close(); return nil })
	return reader
}

// watchAPIRules turns requests away while other rules are the active ones, for two
// sets at once would find two keys for one message. While PostgreSQL does not answer
// nobody can make others active.
func (a *app) watchAPIRules(ctx context.Context) {
	t := time.NewTicker(rulesEvery)
	defer t.Stop()
	said := ""
	for {
		select {
		case <-ctx.Done():
			return
		case <-t.C:
		}
		active, err := a.cold.ActiveRules(ctx)
		if err == nil && active.Fingerprint == "" {
			active, err = a.cold.FirstRules(ctx, a.making.rules(), true) // put back to a state before any process
		}
		if err != nil {
			continue
		}
		why := a.making.refused(&active)
		a.front.shut(why)
		a.ready.notAsked(why)
		if why != "" && why != said {
			a.Log.Warn("not serving the API: "+why, "fingerprint", a.making.fingerprint, "active", active.Fingerprint)
		}
		if why == "" && said != "" {
			a.Log.Info("the rules of this process are the active ones now, the API is served", "fingerprint", a.making.fingerprint)
		}
		said = why
	}
}

// beside runs a loop beside the rest until the clean-up.
func (a *app) beside(ctx context.Context, name string, loop func(context.Context)) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	done := make(chan struct{})
	go func() { defer close(done); loop(ctx) }()
	a.cleanup.onStop(name, func(context.Context) error { cancel(); <-done; return nil })
}
