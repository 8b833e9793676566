package setup

import (
	"cmp"
	"errors"
	"net/url"
	"regexp"
	"strings"

	"dedupledger/internal/base/connect"
)

var (
	errPostgres = errors.New("write postgres://user@host:5432/database; in a password, write / ? # % as %2F %3F %23 %25")

	// keyword matches one parameter of libpq's form: host=db password='a b'.
	keyword = regexp.MustCompile(`^([a-z_]+)\s*=\s*(?:'((?:[^'\\]|\\.)*)'|((?:[^\s'\\]|\\.)+))(?:\s+|$)`)
	escape  = regexp.MustCompile(`\\(.)`)
)

// PostgresURL accepts a URL with or without scheme, a JDBC or SQLAlchemy URL, or libpq's
// keywords.
func PostgresURL(text string) (string, error) {
	text = strings.TrimSpace(text)
	parse := parseURL
	if keyword.MatchString(text) {
		parse = parseKeywords
	}
	u, ok := parse(text)
	if !ok {
		return "", errPostgres
	}
	// In libpq's URLs a plus sign is not a space.
	q, err := url.ParseQuery(strings.ReplaceAll(u.RawQuery, "+", "%2B"))
	if err != nil || strings.Trim(u.Path, "/") == "" {
		return "", errPostgres
	}
	for _, name := range []string{"sslrootcert", "sslcert", "sslkey"} {
		if file := q.Get(name); file != "" && file != "system" {
			q.Set(name, absolute(file))
		}
	}
	if q.Get("ssl") == "true" { // JDBC
		q.Del("ssl")
		q.Set("sslmode", cmp.Or(q.Get("sslmode"), "verify-full"))
	}
	if u.User == nil && q.Has("user") {
		u.User = url.User(q.Get("user"))
		if q.Has("password") {
			u.User = url.UserPassword(q.Get("user"), q.Get("password"))
		}
		q.Del("user")
		q.Del("password")
	}
	u.RawQuery = encodeQuery(q)
	return u.String(), nil
}

func encodeQuery(q url.Values) string {
	return strings.NewReplacer("+", "%20", "%2F", "/").Replace(q.Encode())
}

func parseURL(text string) (*url.URL, bool) {
	scheme, rest := cutScheme(text)
	scheme, _, _ = strings.Cut(strings.TrimPrefix(scheme, "jdbc:"), "+")
	if scheme != "" && scheme != "postgres" && scheme != "postgresql" {
		return nil, false
	}
	u, err := connect.ParsePostgresURL(cmp.Or(scheme, "postgres") + "://" + rest)
	// An unescaped password can end up in the path or the fragment.
	return u, err == nil && u.Fragment == "" && !strings.Contains(u.Path, "@")
}

func parseKeywords(text string) (*url.URL, bool) {
	q := url.Values{}
	for text != "" {
		m := keyword.FindStringSubmatch(text)
		if m == nil {
			return nil, false
		}
		q.Set(m[1], escape.ReplaceAllString(m[2]+m[3], "$1"))
		text = text[len(m[0]):]
	}
	u := &url.URL{Scheme: "postgres", Path: "/" + q.Get("dbname")}
	q.Del("dbname")
	// A socket directory or a list of hosts stays in the query.
	if host, err := hostPort(q.Get("host"), cmp.Or(q.Get("port"), "5432")); err == nil {
		u.Host = host
		q.Del("host")
		q.Del("port")
	}
	u.RawQuery = encodeQuery(q)
	return u, true
}
