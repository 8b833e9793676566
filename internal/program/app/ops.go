package app

import (
	"context"
	"net/http"
	"strings"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"dedupledger/internal/config/auth"
	"dedupledger/internal/feature/watch/health"
)

// opsHandler serves health and metrics. It guards what they say of tenants if they share a
// port with token-protected data.
func (a *app) opsHandler(ctx context.Context, authenticator *auth.Authenticator) http.Handler {
	ready, metrics := http.Handler(a.ready), promhttp.HandlerFor(a.reg, promhttp.HandlerOpts{})
	if c := a.Config.HTTP; c.TokensFile != "" && c.OpsListen == "" {
		guard := a.opsGuard(ctx, authenticator)
		ready, metrics = guard.Readiness(a.ready), guard.Metrics(a.reg)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write([]byte("ok\n"))
	})
	mux.Handle("GET /readyz", ready)
	mux.Handle("GET /metrics", metrics)
	return mux
}

func (a *app) opsGuard(ctx context.Context, authenticator *auth.Authenticator) health.Guard {
	a.Log.Warn("/metrics and /readyz hide what names tenants unless the caller sends a token for all tenants; give the scraper one, or set http.ops_listen")
	if authenticator == nil { // without the API, the file need not exist
		if file, err := auth.Open(a.Config.HTTP.TokensFile, a.Log); err != nil {
			a.Log.Warn("cannot read http.tokens_file; /metrics and /readyz accept no token", "error", err)
		} else {
			authenticator = &auth.Authenticator{File: file}
			a.background(ctx, "tokens", file.Watch)
		}
	}
	t := a.Config.Topics
	perTenant := t.Names.TenantFromTopic != "" || len(t.Scopes) > 0 || strings.Contains(t.Names.Duplicates+t.Names.DeadLetter, "{tenant}")
	return health.Guard{Auth: authenticator, TopicsNameTenants: perTenant}
}
