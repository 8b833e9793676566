package clients

import (
	"context"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"

	"dedupledger/internal/base/connect"
	"dedupledger/internal/config"
)

// tokenRetry is the least time between token requests after a failure or a rejected token.
const tokenRetry = time.Second

// bearer is the OAUTHBEARER mechanism. Its connections share one token from the endpoint.
type bearer struct {
	config.SASL
	now func() time.Time

	mu                     sync.Mutex
	token                  string
	err                    error // of the last request
	asked, renews, expires time.Time
}

func (*bearer) Name() string { return config.OAuthBearer }

func (b *bearer) Authenticate(ctx context.Context, host string) (sasl.Session, []byte, error) {
	token, err := b.current(ctx)
	if err != nil {
		return nil, nil, err
	}
	session, first, err := oauth.Auth{Token: token, Extensions: b.OAuth.Extensions}.AsMechanism().Authenticate(ctx, host)
	return bearerSession{session, b}, first, err
}

// current renews a token after three quarters of its lifetime, so that reauthentication
// gets a fresh one. While the endpoint fails, the old token serves until it expires.
func (b *bearer) current(ctx context.Context) (string, error) {
	if b.OAuth.TokenFile != "" {
		return connect.ReadToken(b.OAuth.TokenFile)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.now().Before(b.renews) {
		token, lifetime, err := requestToken(ctx, &b.SASL)
		b.asked, b.err = b.now(), err
		b.renews = b.asked.Add(tokenRetry)
		if err == nil {
			b.token, b.renews, b.expires = token, b.asked.Add(lifetime/4*3), b.asked.Add(lifetime)
		}
	}
	if b.err != nil && !b.now().Before(b.expires) {
		return "", b.err
	}
	return b.token, nil
}

// bearerSession has a token renewed early if a broker rejects it, as after a key rotation.
type bearerSession struct {
	sasl.Session
	of *bearer
}

func (s bearerSession) Challenge(rejection []byte) (bool, []byte, error) {
	if len(rejection) > 0 {
		s.of.mu.Lock()
		s.of.renews = s.of.asked.Add(tokenRetry)
		s.of.mu.Unlock()
	}
	return s.Session.Challenge(rejection)
}
