// Package httpserver sets the limits for slow clients that all listeners of the program share.
package httpserver

import (
	"net/http"
	"time"
)

const (
	// headerTimeout runs from the connection's start. A browser does not repeat a request whose new
	// connection was closed, so a short limit would leave the console blank on a poor link.
	headerTimeout = 30 * time.Second
	idleTimeout   = 2 * time.Minute
)

// New returns a server that closes connections on which no request arrives.
func New(h http.Handler) *http.Server {
	return &http.Server{Handler: h, ReadHeaderTimeout: headerTimeout, IdleTimeout: idleTimeout}
}
