package app

import (
	"context"
	"net/http"
	"strings"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"dedupledger/internal/api/auth"
	"dedupledger/internal/health"
)

// metricsHandler guards the tenants' series if they share a port with token-protected data.
func (a *app) metricsHandler(ctx context.Context, authenticator *auth.Authenticator) http.Handler {
	c := a.Config.HTTP
	if c.TokensFile == "" || c.OpsListen != "" {
		return promhttp.HandlerFor(a.reg, promhttp.HandlerOpts{})
	}
	a.Log.Warn("/metrics omits series that name tenants unless the scraper sends a token for all tenants; give it one, or set http.ops_listen")
	if authenticator == nil { // without the API, the file need not exist
		if file, err := auth.Open(c.TokensFile, a.Log); err != nil {
			a.Log.Warn("cannot read http.tokens_file; /metrics accepts no token", "error", err)
		} else {
			authenticator = &auth.Authenticator{File: file}
			a.background(ctx, "tokens", file.Watch)
		}
	}
	names := a.Config.Topics.Names
	return health.GuardedMetrics(a.reg, authenticator, strings.Contains(names.Duplicates+names.DeadLetter, "{tenant}"))
}
