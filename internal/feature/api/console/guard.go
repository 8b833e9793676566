package console

import (
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"strings"

	"dedupledger/internal/feature/api"
)

// guard stops other sites from using what a browser sends by itself: the session
// cookie, a client certificate, a proxy's login or a loopback address.
func guard(next http.Handler, trustLoopback bool) http.Handler {
	hostname, _ := os.Hostname() // without it, localhost still works
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/openapi.json":
			next.ServeHTTP(w, r)
		case crossOrigin(r):
			api.Unauthenticated(w, r, "Requests from pages of another origin are refused.")
		case trustLoopback && maybeBrowser(r) && !localHost(r.Host, hostname):
			api.Unauthenticated(w, r, "With http.trust_loopback, the server accepts only requests addressed to localhost, its host name or an IP address. Change the URL or the Host header, or turn that setting off.")
		default:
			next.ServeHTTP(w, r)
		}
	})
}

// crossOrigin also covers GET, unlike http.CrossOriginProtection, because reading a
// payload writes an audit event. Programs send neither header.
func crossOrigin(r *http.Request) bool {
	if site := r.Header.Get("Sec-Fetch-Site"); site != "" {
		return site != "same-origin" && site != "none"
	}
	origin := r.Header.Get("Origin")
	_, host, _ := strings.Cut(origin, "://")
	return origin != "" && host != r.Host
}

// maybeBrowser relies on browsers sending Origin with every method but GET and HEAD.
// Those two look like a program's when they come from a page on plain HTTP.
func maybeBrowser(r *http.Request) bool {
	return r.Method == http.MethodGet || r.Method == http.MethodHead || r.Header.Get("Origin") != "" || r.Header.Get("Sec-Fetch-Site") != ""
}

// localHost rejects names that someone else's DNS could point at loopback.
func localHost(host, hostname string) bool {
	name := strings.ToLower(strings.TrimSuffix((&url.URL{Host: host}).Hostname(), "."))
	if _, err := netip.ParseAddr(name); err == nil {
		return true
	}
	short, _, _ := strings.Cut(hostname, ".")
	return name == "" || name == "localhost" || strings.HasSuffix(name, ".localhost") || strings.EqualFold(name, hostname) || strings.EqualFold(name, short)
}
