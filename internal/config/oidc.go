package config

import (
	"errors"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"dedupledger/internal/base/connect"
	"dedupledger/internal/base/setting"
	"dedupledger/internal/config/auth"
)

const (
	oidcPrefix    = "http.oidc."
	keyIssuer     = oidcPrefix + "issuer"
	keyConsoleURL = oidcPrefix + "console_url"
)

func oidcKeys(o *auth.OIDC) []key {
	return []key{
		text(keyIssuer, &o.Issuer, "", issuerURL),
		text(oidcPrefix+"ca_file", &o.CAFile, "", anything),
		text(oidcPrefix+"client_id", &o.ClientID, "", anything),
		secret(oidcPrefix+"client_secret", &o.ClientSecret.Inline, anything),
		text(oidcPrefix+"client_secret_file", &o.ClientSecret.File, "", anything),
		text(oidcPrefix+"audience", &o.Audience, "", anything),
		text(oidcPrefix+"user_claim", &o.UserClaim, "preferred_username", anything),
		text(keyConsoleURL, &o.ConsoleURL, "", consoleURL),
		nonEmptyList(oidcPrefix+"scopes", &o.Scopes, "openid,profile,email"),
		secret(oidcPrefix+"session_key", &o.SessionKey.Inline, anything),
		text(oidcPrefix+"session_key_file", &o.SessionKey.File, "", anything),
		duration(oidcPrefix+"session_lifetime", &o.SessionLifetime, "8h", time.Minute, 30*setting.Day),
	}
}

// plainURL parses an HTTP address without login, query and fragment, or returns nil.
func plainURL(s string) *url.URL {
	u, err := url.Parse(s)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || u.User != nil || strings.ContainsAny(s, "?#; ") {
		return nil
	}
	return u
}

func issuerURL(s string) error {
	u := plainURL(s)
	switch {
	case s == "":
		return nil
	case u == nil || strings.Contains(u.Path, "/.well-known/"):
		return errors.New("write the iss claim of the provider's tokens, such as https://sso.example.com/realms/hub")
	}
	if addr, _ := netip.ParseAddr(u.Hostname()); u.Scheme == "http" && !addr.IsLoopback() && u.Hostname() != "localhost" {
		return errors.New("must start with https://, except on loopback: whoever can replace the provider's keys can sign in")
	}
	return nil
}

func consoleURL(s string) error {
	if s != "" && plainURL(s) == nil {
		return errors.New("write the address at which browsers open the console, such as https://dedup.example.com")
	}
	return nil
}

func (l *loader) checkOIDC(o *auth.OIDC) {
	if !l.ok(keyIssuer, keyConsoleURL) {
		return
	}
	needs := func(name string, unmet bool, other string) {
		if unmet {
			l.report(oidcPrefix+name, keyIssuer, "", "needs "+other)
		}
	}
	if o.Issuer == "" {
		needs("ca_file", o.CAFile != "", keyIssuer)
		needs("client_id", o.ClientID != "", keyIssuer)
		needs("audience", o.Audience != "", keyIssuer)
		needs("console_url", o.ConsoleURL != "", keyIssuer)
	}
	needs("issuer", o.Issuer != "" && o.ClientID == "", oidcPrefix+"client_id")
	l.checkOIDCSecret(o, "client_secret", o.ClientSecret, connect.Password.Reveal)
	l.checkOIDCSecret(o, "session_key", o.SessionKey, auth.ReadSessionKey)
	if !l.servesOIDC(o) {
		return
	}
	needs("issuer", l.config.HTTP.TokensFile == "", "http.tokens_file, whose group and claim entries give access")
	needs("console_url", o.ConsoleURL != "" && o.SessionKey.File == "" && o.SessionKey.Inline.Empty(),
		oidcPrefix+"session_key_file: the output of openssl rand -hex 32, the same for all servers")
	if err := (connect.TLS{CAFile: o.CAFile}).CheckCA(); err != nil {
		l.report(oidcPrefix+"ca_file", keyIssuer, o.CAFile, err.Error())
	}
}

// servesOIDC is false for a filter that shares the API's configuration, but not its files.
func (l *loader) servesOIDC(o *auth.OIDC) bool {
	return o.Issuer != "" && l.listens() && l.config.HTTP.Listen != ""
}

func (l *loader) checkOIDCSecret(o *auth.OIDC, name string, p connect.Password, read func(connect.Password) (string, error)) {
	path := oidcPrefix + name
	if p.File != "" {
		path += "_file"
	}
	switch {
	case p.File == "" && p.Inline.Empty():
	case p.File != "" && !p.Inline.Empty():
		l.report(path, path, "", "conflicts with "+oidcPrefix+name+"; set only one")
	case o.ConsoleURL == "":
		l.report(path, path, "", "needs "+keyConsoleURL+": only browsers' sign-in uses it")
	case l.servesOIDC(o):
		if _, err := read(p); err != nil {
			l.report(path, path, "", err.Error())
		}
	}
}
