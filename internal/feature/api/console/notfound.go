package console

import (
	"io/fs"
	"net/http"
	"strings"
)

// withNotFoundPage gives a browser a page for an address outside the API. Programs still get
// the API's problem.
func withNotFoundPage(files fs.FS, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		path := r.URL.EscapedPath()
		if r.Method != http.MethodGet || !strings.Contains(r.Header.Get("Accept"), "text/html") || strings.HasPrefix(path, "/v1/") || path == "/openapi.json" {
			next.ServeHTTP(w, r)
			return
		}
		page, err := fs.ReadFile(files, "web/notfound.html")
		if err != nil {
			next.ServeHTTP(w, r)
			return
		}
		// Links are relative, because a proxy may add a path prefix.
		root := "./" + strings.Repeat("../", max(0, strings.Count(path, "/")-1))
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		w.Header().Set("Content-Security-Policy", policy)
		w.WriteHeader(http.StatusNotFound)
		_, _ = strings.NewReplacer("{root}", root).WriteString(w, string(page)) // fails only if the client has disconnected
	})
}
