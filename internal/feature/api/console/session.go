package console

import (
	"encoding/base64"
	"net/http"
	"net/url"
	"strings"
)

const (
	// The cookie has no Path, so browsers limit it to the folder of sessionPath. That
	// includes a prefix that a proxy strips and the server never sees.
	sessionPath = "/v1/session"
	cookieName  = "dedup_session"
	// consoleHeader marks the console's requests. Another origin cannot set it without
	// a CORS preflight, which the server never grants. In a response it says that the
	// cookie was used.
	consoleHeader = "X-Dedup-Console"
)

// withSession keeps the Authorization header in a cookie that scripts cannot read. The
// server holds no state, so any replica can answer and revoking a token ends its sessions.
func withSession(api http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get(consoleHeader) == "" && !evidenceLink(r) {
			api.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Cache-Control", "no-store")
		if r.URL.Path == sessionPath && (r.Method == http.MethodPost || r.Method == http.MethodDelete) {
			http.SetCookie(w, sessionCookie(r))
			w.WriteHeader(http.StatusNoContent)
			return
		}
		if c, err := r.Cookie(cookieName); err == nil && r.Header.Get("Authorization") == "" {
			credentials, _ := base64.RawURLEncoding.DecodeString(c.Value) // the API rejects a damaged token
			r = r.Clone(r.Context())
			r.Header.Set("Authorization", string(credentials))
			w.Header().Set(consoleHeader, "session")
		}
		api.ServeHTTP(w, r)
	})
}

func sessionCookie(r *http.Request) *http.Cookie {
	c := &http.Cookie{ //nolint:gosec // Secure would prevent signing in over plain HTTP
		Name: cookieName, HttpOnly: true, SameSite: http.SameSiteStrictMode,
		Secure: r.TLS != nil || strings.HasPrefix(r.Header.Get("Origin"), "https://"),
	}
	if r.Method == http.MethodDelete {
		c.MaxAge = -1
	} else {
		c.Value = encodeCredentials(r.Header.Get("Authorization"))
	}
	return c
}

func encodeCredentials(authorization string) string {
	return base64.RawURLEncoding.EncodeToString([]byte(authorization))
}

// evidenceLink reports whether the user opens a print view, where no script can set
// consoleHeader. Browsers send Sec-Fetch-Site only to HTTPS and loopback.
func evidenceLink(r *http.Request) bool {
	if r.Method != http.MethodGet || r.URL.Path != "/v1/evidence" {
		return false
	}
	if site := r.Header.Get("Sec-Fetch-Site"); site != "" {
		return site == "same-origin" || site == "none"
	}
	from, err := url.Parse(r.Referer())
	return err == nil && from.Host == r.Host
}
