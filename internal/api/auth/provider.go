package auth

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"
	"golang.org/x/oauth2"

	"dedupledger/internal/connect"
)

const (
	providerTimeout = 5 * time.Second
	// keysInterval bounds how long a key that the provider has withdrawn stays valid.
	keysInterval = 5 * time.Minute
	// keysPause keeps callers with invalid tokens from flooding the provider.
	keysPause = 2 * time.Second
	maxKeySet = 1 << 20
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
	SessionLifetime time.Duration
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
}

// providerState is what the provider last published, and the result of the last refresh.
type providerState struct {
	endpoint oauth2.Endpoint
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
		next = &providerState{endpoint: last.endpoint, keys: last.keys, err: fmt.Errorf("%w: %w", ErrProvider, err)}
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
		Keys string `json:"jwks_uri"`
	}
	if err := found.Claims(&published); err != nil {
		return nil, fmt.Errorf("reading its configuration: %w", err)
	}
	keys, err := p.readKeys(ctx, published.Keys)
	if err != nil {
		return nil, fmt.Errorf("reading its keys: %w", err)
	}
	return &providerState{endpoint: found.Endpoint(), keys: keys}, nil
}

func (p *Provider) readKeys(ctx context.Context, url string) (keys oidc.StaticKeySet, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return keys, err
	}
	response, err := p.http.Do(request)
	if err != nil {
		return keys, err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return keys, errors.New(response.Status)
	}
	var set struct{ Keys []json.RawMessage }
	if err := json.NewDecoder(io.LimitReader(response.Body, maxKeySet)).Decode(&set); err != nil {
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

// verify checks a token's signature, issuer, audience and expiry. The error wraps ErrProvider
// if the token may have a new key that cannot be read.
func (p *Provider) verify(ctx context.Context, token, audience string) (*oidc.IDToken, error) {
	keys := &currentKeys{provider: p}
	verified, err := oidc.NewVerifier(p.cfg.Issuer, keys, &oidc.Config{
		ClientID: audience, Now: p.now,
		SupportedSigningAlgs: []string{oidc.RS256, oidc.RS384, oidc.RS512, oidc.ES256, oidc.ES384, oidc.ES512, oidc.PS256, oidc.PS384, oidc.PS512, oidc.EdDSA},
	}).Verify(ctx, token)
	switch {
	case keys.outage != nil:
		return nil, keys.outage
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrAuthInvalid, err)
	case verified.Subject == "":
		return nil, fmt.Errorf("%w: the token has no subject", ErrAuthInvalid)
	}
	return verified, nil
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
