package app

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"time"

	"dedupledger/internal/feature/api/console"
	"dedupledger/internal/program/httpserver"
)

// stallTimeout ends a request whose body or response has stalled. The API sets its own
// deadlines for authenticated clients.
const stallTimeout = 35 * time.Second

// listeners are the bound addresses, empty where disabled.
type listeners struct{ http, ops string }

// listen opens http.listen and http.ops_listen. If the latter is set, health and
// metrics are served only there.
func (a *app) listen(ctx context.Context, ops http.Handler) (l listeners, err error) {
	c := a.Config.HTTP
	var secure *tls.Config
	if c.TLS.Enabled() {
		secure, err = c.TLS.Rotating(func(err error) {
			a.Log.Warn("cannot reload the http.tls files; keeping the previous ones", "error", err)
		})
		if err != nil {
			return l, fmt.Errorf("http.tls: %w", err)
		}
	}
	if l.http, err = a.serve(ctx, "http.listen", c.Listen, a.mainHandler(ops), secure); err != nil {
		return l, err
	}
	a.consoleURL = browserURL(l.http, secure != nil)
	l.ops, err = a.serve(ctx, "http.ops_listen", c.OpsListen, ops, nil)
	return l, err
}

// browserURL is where a browser on this machine reaches a bound address.
func browserURL(bound string, secure bool) string {
	if at, err := netip.ParseAddrPort(bound); err == nil && at.Addr().IsUnspecified() {
		bound = fmt.Sprintf("localhost:%d", at.Port())
	}
	if secure {
		return "https://" + bound + "/"
	}
	return "http://" + bound + "/"
}

func (a *app) mainHandler(ops http.Handler) http.Handler {
	mux := http.NewServeMux()
	if at := a.Config.HTTP.OpsListen; at != "" {
		ops = moved(at)
	}
	for _, path := range []string{"/healthz", "/readyz", "/metrics"} {
		mux.Handle("GET "+path, ops)
	}
	switch {
	case a.drain != nil:
		mux.Handle("/", console.New(a.drain, a.auth, a.Log.With("component", "api")))
	case a.Config.HTTP.OpsListen != "":
		mux.Handle("/", ops)
	}
	return mux
}

// moved points probes that still use http.listen to http.ops_listen.
func moved(opsListen string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "nothing is served here: /healthz, /readyz and /metrics are at http.ops_listen ("+opsListen+")", http.StatusNotFound)
	})
}

// serve serves h until shutdown, unless listen is empty. key names the setting in
// errors.
func (a *app) serve(ctx context.Context, key, listen string, h http.Handler, secure *tls.Config) (string, error) {
	if listen == "" {
		return "", nil
	}
	var lc net.ListenConfig
	l, err := lc.Listen(ctx, "tcp", listen)
	if err != nil {
		return "", fmt.Errorf("%s %q: %w", key, listen, err)
	}
	srv := httpserver.New(h)
	srv.TLSConfig = secure
	srv.ReadTimeout = stallTimeout
	srv.WriteTimeout = stallTimeout
	// Disconnects and failed handshakes are the client's problem.
	srv.ErrorLog = slog.NewLogLogger(a.Log.Handler(), slog.LevelDebug)

	done := make(chan error, 1)
	go func() {
		if secure != nil {
			done <- srv.ServeTLS(l, "", "")
			return
		}
		done <- srv.Serve(l)
	}()
	a.cleanup.onStop(key, func(ctx context.Context) error {
		err := srv.Shutdown(ctx)
		if serveErr := <-done; !errors.Is(serveErr, http.ErrServerClosed) {
			err = errors.Join(err, serveErr)
		}
		return err
	})
	return l.Addr().String(), nil
}
