package auth

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// userInfoLifetime bounds how long a bearer token keeps a group that its user has lost.
	userInfoLifetime = 5 * time.Minute
	maxCachedUsers   = 1000
)

// withUserInfo adds the claims that the token lacks from the provider's userinfo endpoint,
// where Okta keeps the groups. With an error it returns the token's claims. The error wraps
// ErrProvider unless the provider has refused.
func (p *Provider) withUserInfo(ctx context.Context, token claims, accessToken string) (claims, error) {
	address := p.state.Load().userInfo
	if address == "" {
		return token, nil
	}
	var all claims
	err := p.getJSON(ctx, address, accessToken, &all)
	switch status, _ := errors.AsType[statusError](err); {
	case status == http.StatusBadRequest, status == http.StatusUnauthorized, status == http.StatusForbidden:
		return token, fmt.Errorf("the userinfo endpoint refused the access token: %w", err)
	case err != nil:
		return token, fmt.Errorf("%w: reading userinfo: %w", ErrProvider, err)
	case all.text("sub") != token.text("sub"):
		return token, errors.New("the userinfo endpoint describes another subject")
	}
	if email := token.text("email"); email != "" && email != all.text("email") {
		delete(all, "email_verified") // it is about another address
	}
	for name, value := range token {
		if value != nil {
			all[name] = value
		}
	}
	return all, nil
}

// hasScope reports whether an access token has a scope. Okta lists them in scp.
func (c claims) hasScope(scope string) bool {
	return slices.Contains(c.values("scp"), scope) || slices.Contains(strings.Fields(c.text("scope")), scope)
}

// userCache saves a userinfo request for each API request with the same bearer token.
type userCache struct {
	mu    sync.Mutex
	users map[[sha256.Size]byte]cachedUser
}

type cachedUser struct {
	claims  claims
	err     error
	expires time.Time
}

// cachedUserInfo is withUserInfo for a verified bearer token.
func (p *Provider) cachedUserInfo(ctx context.Context, token claims, accessToken string) (claims, error) {
	c, key := &p.cache, sha256.Sum256([]byte(accessToken))
	c.mu.Lock()
	user := c.users[key]
	c.mu.Unlock()
	if p.now().Before(user.expires) {
		return user.claims, user.err
	}
	// A caller that disconnects must not leave its error for the next one.
	user.claims, user.err = p.withUserInfo(context.WithoutCancel(ctx), token, accessToken)
	if user.expires = p.now().Add(userInfoLifetime); errors.Is(user.err, ErrProvider) {
		user.expires = p.now().Add(keysPause)
		p.log.Warn("cannot read a user's claims", "error", user.err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.users == nil || len(c.users) >= maxCachedUsers {
		c.users = map[[sha256.Size]byte]cachedUser{}
	}
	c.users[key] = user
	return user.claims, user.err
}
