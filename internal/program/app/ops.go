package app

import (
	"net/http"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"dedupledger/internal/feature/watch/health"
)

// opsHandler serves health and metrics. It guards what they say of tenants and topics, unless
// they have a port of their own.
func (a *app) opsHandler() http.Handler {
	ready := http.Handler(a.ready)
	metrics := promhttp.HandlerFor(a.reg, promhttp.HandlerOpts{})
	if a.Config.HTTP.OpsListen == "" {
		guard := health.Guard{Auth: a.auth}
		ready = guard.Readiness(a.ready)
		metrics = guard.Metrics(a.reg)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write([]byte("ok\n"))
	})
	mux.Handle("GET /readyz", ready)
	mux.Handle("GET /metrics", metrics)
	return mux
}
