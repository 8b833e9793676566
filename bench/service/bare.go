package main

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/redis/go-redis/v9"

	"dedupledger/internal/dev/rig"
)

// The bare server is the least that anybody could answer by: huma on net/http in a process
// of its own, as `dedup serve` is, with one round trip per request and nothing else.
const (
	bareGet    = "/get"
	bareSet    = "/set"
	bareCommit = "/commit"
	bareKey    = "bench:bare"
	bareConns  = 12 // postgres.pool.max
)

// startBare starts this program again as the bare server. It collects as seldom as ours.
func (s *stage) startBare(ctx context.Context) error {
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("finding this program: %w", err)
	}
	bare := rig.Program{Path: self}.With("DEDUP_POSTGRES_URL="+s.hub.Database.AdminURL, "DEDUP_REDIS_ADDRS="+s.Services.RedisAddr, "GOGC=600")
	s.bare, err = bare.Serve(filepath.Join(s.Dir, "bare.log"), "-bare")
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, readyWithin)
	defer cancel()
	return s.bare.Ready(ctx)
}

// askBare sends what ours is sent.
func (s *stage) askBare(path string) sender {
	return func(ctx context.Context, n int) error {
		return s.askAt(ctx, s.bare.URL+path, "acme:bare", fmt.Sprint("n", n), "NEW")
	}
}

// serveBare serves until ctx ends.
func serveBare(ctx context.Context) error {
	cfg, err := pgxpool.ParseConfig(os.Getenv("DEDUP_POSTGRES_URL"))
	if err != nil {
		return fmt.Errorf("reading DEDUP_POSTGRES_URL: %w", err)
	}
	cfg.MaxConns = bareConns
	pool, err := pgxpool.NewWithConfig(ctx, cfg)
	if err != nil {
		return fmt.Errorf("opening PostgreSQL: %w", err)
	}
	defer pool.Close()
	hot := redis.NewClient(&redis.Options{Addr: os.Getenv("DEDUP_REDIS_ADDRS"), Protocol: 2})
	defer func() { _ = hot.Close() }()
	srv := &http.Server{Addr: os.Getenv("DEDUP_HTTP_LISTEN"), Handler: bareHandler(pool, hot), ReadHeaderTimeout: 5 * time.Second}
	context.AfterFunc(ctx, func() { _ = srv.Close() })
	return fmt.Errorf("serving bare round trips: %w", srv.ListenAndServe())
}

func bareHandler(pool *pgxpool.Pool, hot *redis.Client) http.Handler {
	mux := http.NewServeMux()
	api := humago.New(mux, huma.Config{OpenAPI: &huma.OpenAPI{}, Formats: huma.DefaultFormats, DefaultFormat: "application/json"})
	bareRoute(api, bareGet, func(ctx context.Context, _ []byte) error { return hot.Get(ctx, bareKey).Err() })
	bareRoute(api, bareSet, func(ctx context.Context, body []byte) error {
		return hot.SetNX(ctx, bareKey+string(body), "1", time.Minute).Err()
	})
	bareRoute(api, bareCommit, func(ctx context.Context, body []byte) error {
		_, err := pool.Exec(ctx, "insert into bare values ($1, clock_timestamp())", string(body))
		return err
	})
	took, reg := prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: "bare_seconds", Buckets: []float64{.001}}, nil), prometheus.NewRegistry()
	reg.MustRegister(took)
	mux.Handle("/metrics", promhttp.HandlerFor(reg, promhttp.HandlerOpts{}))
	mux.HandleFunc("/readyz", func(http.ResponseWriter, *http.Request) {})
	return promhttp.InstrumentHandlerDuration(took, mux)
}

type bareAnswer struct {
	Status string `json:"status"`
}

func bareRoute(api huma.API, path string, trip func(context.Context, []byte) error) {
	type input struct {
		RawBody []byte `contentType:"application/json"`
	}
	type output struct{ Body bareAnswer }
	huma.Register(api, huma.Operation{Method: http.MethodPost, Path: path, SkipValidateBody: true},
		func(ctx context.Context, in *input) (*output, error) {
			return &output{bareAnswer{"NEW"}}, trip(ctx, in.RawBody)
		})
}
