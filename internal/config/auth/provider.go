package auth

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"
	"golang.org/x/oauth2"

	"dedupledger/internal/base/connect"
)

const (
	providerTimeout = 5 * time.Second
	// keysInterval bounds how long a key that the provider has withdrawn stays valid.
	keysInterval = 5 * time.Minute
	// keysPause keeps callers with invalid tokens from flooding the provider.
	keysPause   = 2 * time.Second
	maxResponse = 1 << 20
	// entraV1Issuer starts the issuer of Microsoft Entra's version 1 tokens, its default for APIs.
	entraV1Issuer = "https://sts.windows.net/"
)

// OIDC holds the settings of an OpenID Connect provider.
type OIDC struct {
	Issuer       string // "" turns OIDC off
	CAFile       string
	ClientID     string
	ClientSecret connect.Password // empty for a public client
	Audience     string           // of bearer tokens; "" is ClientID
	UserClaim    string
	// The rest is for browsers. An empty ConsoleURL turns their sign-in off.
	ConsoleURL      string
	Scopes          []string
	SessionKey      connect.Password
	SessionLifetime time.Duration // also of a session that began with a token
}

// Provider verifies what an OpenID Connect provider has signed. It keeps the last keys that it
// could read, so an outage affects only new sign-ins and new keys.
type Provider struct {
	cfg      OIDC
	log      *slog.Logger
	http     *http.Client
	now      func() time.Time
	fetching chan struct{} // held during a refresh
	state    atomic.Pointer[providerState]
	cache    userCache
}

// providerState is what the provider last published, and the result of the last refresh.
type providerState struct {
	endpoint oauth2.Endpoint
	userInfo string   // address, or ""
	scopes   []string // nil if it lists none
	keys     oidc.StaticKeySet
	triedAt  time.Time
	err      error
}

// NewProvider does not contact the provider.
func NewProvider(cfg OIDC, log *slog.Logger) (*Provider, error) {
	secure, err := connect.TLS{CAFile: cfg.CAFile}.Config("")
	if err != nil {
		return nil, fmt.Errorf("http.oidc.ca_file: %w", err)
	}
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: secure, DisableKeepAlives: true}
	p := &Provider{cfg: cfg, log: log, http: &http.Client{Transport: transport, Timeout: providerTimeout}, now: time.Now, fetching: make(chan struct{}, 1)}
	p.state.Store(&providerState{})
	return p, nil
}

// Watch keeps the provider's keys current until ctx ends.
func (p *Provider) Watch(ctx context.Context) {
	for {
		wait := keysInterval
		if p.refresh(ctx).err != nil {
			wait = 5 * keysPause
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
	}
}

// refresh reads the provider's endpoints and keys, unless that was just tried.
func (p *Provider) refresh(ctx context.Context) *providerState {
	select {
	case p.fetching <- struct{}{}:
		defer func() { <-p.fetching }()
	case <-ctx.Done():
		return &providerState{err: ErrProvider}
	}
	last := p.state.Load()
	if p.now().Sub(last.triedAt) < keysPause {
		return last
	}
	next, err := p.discover(ctx)
	switch {
	case ctx.Err() != nil: // says nothing about the provider
		return &providerState{err: ErrProvider}
	case err != nil:
		next = new(*last)
		next.err = fmt.Errorf("%w: %w", ErrProvider, err)
		if last.err == nil {
			p.log.Warn("cannot read the identity provider; nobody can sign in, but tokens and sessions keep working", "issuer", p.cfg.Issuer, "error", err)
		}
	case last.err != nil || last.triedAt.IsZero():
		p.log.Info("read the identity provider's keys", "issuer", p.cfg.Issuer, "keys", len(next.keys.PublicKeys))
	}
	next.triedAt = p.now()
	p.state.Store(next)
	return next
}

// discover reads the keys itself. oidc.RemoteKeySet would fetch them for every invalid token,
// and never to learn that one was withdrawn.
func (p *Provider) discover(ctx context.Context) (*providerState, error) {
	ctx, cancel := context.WithTimeout(ctx, providerTimeout)
	defer cancel()
	found, err := oidc.NewProvider(oidc.ClientContext(ctx, p.http), p.cfg.Issuer)
	if err != nil {
		return nil, fmt.Errorf("reading its configuration: %w", err)
	}
	var published struct {
		Keys   string   `json:"jwks_uri"`
		Scopes []string `json:"scopes_supported"`
	}
	if err := found.Claims(&published); err != nil {
		return nil, fmt.Errorf("reading its configuration: %w", err)
	}
	keys, err := p.readKeys(ctx, published.Keys)
	if err != nil {
		return nil, fmt.Errorf("reading its keys: %w", err)
	}
	return &providerState{endpoint: found.Endpoint(), userInfo: found.UserInfoEndpoint(), scopes: published.Scopes, keys: keys}, nil
}

// Offer is what a provider publishes.
type Offer struct {
	Keys           int
	CodeFlow       bool     // browsers can sign in
	UnlistedScopes []string // those of OIDC.Scopes that are missing from its list
}

// Describe reads the provider's configuration and keys.
func (p *Provider) Describe(ctx context.Context) (Offer, error) {
	state, err := p.discover(ctx)
	if err != nil {
		return Offer{}, fmt.Errorf("the identity provider %s: %w", p.cfg.Issuer, err)
	}
	listed := func(scope string) bool { return state.scopes == nil || slices.Contains(state.scopes, scope) }
	return Offer{
		Keys: len(state.keys.PublicKeys), CodeFlow: state.endpoint.AuthURL != "" && state.endpoint.TokenURL != "",
		UnlistedScopes: slices.DeleteFunc(slices.Clone(p.cfg.Scopes), listed),
	}, nil
}

// statusError is an HTTP status other than 200.
type statusError int

func (e statusError) Error() string { return fmt.Sprintf("%d %s", int(e), http.StatusText(int(e))) }

// getJSON sends accessToken, unless that is empty.
func (p *Provider) getJSON(ctx context.Context, url, accessToken string, into any) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return err
	}
	if accessToken != "" {
		request.Header.Set("Authorization", "Bearer "+accessToken)
	}
	response, err := p.http.Do(request)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return statusError(response.StatusCode)
	}
	return json.NewDecoder(io.LimitReader(response.Body, maxResponse)).Decode(into)
}

func (p *Provider) readKeys(ctx context.Context, url string) (keys oidc.StaticKeySet, err error) {
	var set struct{ Keys []json.RawMessage }
	if err := p.getJSON(ctx, url, "", &set); err != nil {
		return keys, err
	}
	for _, text := range set.Keys { // RFC 7517 says to ignore keys of unknown types
		var key jose.JSONWebKey
		if json.Unmarshal(text, &key) == nil && key.IsPublic() && key.Use != "enc" {
			keys.PublicKeys = append(keys.PublicKeys, key.Key)
		}
	}
	if len(keys.PublicKeys) == 0 {
		return keys, errors.New("none is a public signing key")
	}
	return keys, nil
}

// verify checks a token's signature, issuer, audience and expiry, and returns its claims. The
// error wraps ErrProvider if the token may have a new key that cannot be read. It never quotes
// the token.
func (p *Provider) verify(ctx context.Context, token, audience string) (claims, error) {
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		return nil, fmt.Errorf("%w: the token is neither in the tokens file nor a JWT", ErrAuthInvalid)
	}
	keys := &currentKeys{provider: p}
	verified, err := oidc.NewVerifier(p.cfg.Issuer, keys, &oidc.Config{
		SkipClientIDCheck: true, Now: p.now, // checkAudience follows
		SupportedSigningAlgs: []string{oidc.RS256, oidc.RS384, oidc.RS512, oidc.ES256, oidc.ES384, oidc.ES512, oidc.PS256, oidc.PS384, oidc.PS512, oidc.EdDSA},
	}).Verify(ctx, token)
	var has claims
	if err == nil {
		err = verified.Claims(&has)
	}
	if err == nil {
		err = has.checkAudience(audience)
	}
	switch {
	case keys.outage != nil:
		return nil, keys.outage
	case err != nil:
		return nil, fmt.Errorf("%w: %.400s%s", ErrAuthInvalid, err.Error(), p.issuerAdvice(parts[1]))
	case has.text("sub") == "":
		return nil, fmt.Errorf("%w: the token has no subject", ErrAuthInvalid)
	}
	return has, nil
}

// checkAudience also accepts Cognito's access tokens, which name their client instead of an
// audience. A token that has an audience is meant for that alone, whichever client got it.
func (c claims) checkAudience(want string) error {
	name := "aud"
	if c[name] == nil && c.text("token_use") == "access" {
		name = "client_id"
	}
	if got := c.values(name); want == "" || !slices.Contains(got, want) {
		return fmt.Errorf("the token is meant for another client: its %s is %q, not %q; see http.oidc.audience", name, got, want)
	}
	return nil
}

// issuerAdvice reads the payload of a refused token, only to explain the refusal.
func (p *Provider) issuerAdvice(payload string) string {
	var unverified claims
	text, _ := base64.RawURLEncoding.DecodeString(payload)
	if json.Unmarshal(text, &unverified) != nil || !strings.HasPrefix(unverified.text("iss"), entraV1Issuer) || strings.HasPrefix(p.cfg.Issuer, entraV1Issuer) {
		return ""
	}
	return "; this is a version 1 token of Microsoft Entra: request it for this API, and set api.requestedAccessTokenVersion to 2 in the API's app manifest"
}

// currentKeys verifies one signature. It keeps an outage because the verifier does not wrap
// errors.
type currentKeys struct {
	provider *Provider
	outage   error
}

func (k *currentKeys) VerifySignature(ctx context.Context, token string) ([]byte, error) {
	if payload, err := k.provider.state.Load().keys.VerifySignature(ctx, token); err == nil {
		return payload, nil
	}
	state := k.provider.refresh(ctx)
	if k.outage = state.err; k.outage != nil {
		return nil, k.outage
	}
	return state.keys.VerifySignature(ctx, token)
}
