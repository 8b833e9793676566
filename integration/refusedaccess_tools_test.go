//go:build tools

package integration

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/devservices"
	"dedupledger/internal/devservices/pki"
)

// TestRedisAccessRefused: the filter works without Redis, and says why it does.
func TestRedisAccessRefused(t *testing.T) {
	t.Parallel()
	authority := newAuthority(t, "services")
	certificate, err := devservices.IssueServer(authority)
	require.NoError(t, err)
	user := devservices.RedisUser{Name: secureUser, Password: "redis-secret", Rules: redisRules}
	r, err := shared.services.StartSecureRedis(t.Context(), devservices.RedisSecurity{Certificate: certificate, Users: []devservices.RedisUser{user}})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, r.Close()) })
	dir := t.TempDir()
	right, wrong := filepath.Join(dir, "right.crt"), filepath.Join(dir, "wrong.crt")
	require.NoError(t, pki.WriteFile(right, authority.PEM))
	require.NoError(t, pki.WriteFile(wrong, newAuthority(t, "other").PEM))
	b := newBundle(t, setup{})
	refused := func(name, sentence string, env ...string) {
		t.Run(name, func(t *testing.T) {
			f := b.start(t, 0, append(env, "DEDUP_REDIS_ADDRS="+r.SecureAddr(), "DEDUP_REDIS_USERNAME="+secureUser, "DEDUP_REDIS_CIRCUIT_ERRORS=1")...)
			b.produce(t, orders("acme:edifact", len(b.books()), 5)...)
			b.awaitOutputs(t)
			until(t, sentence, func(ctx context.Context) (bool, error) {
				code, body, err := f.get(ctx, "/readyz")
				return code == 200 && strings.Contains(body, sentence), err
			})
			f.awaitLog(t, "Redis refuses the connection; continuing without the cache")
			f.term(t)
		})
	}
	const secret = "DEDUP_REDIS_PASSWORD=redis-secret"
	trusting := func(file string) []string {
		return []string{"DEDUP_REDIS_TLS_ENABLED=true", "DEDUP_REDIS_TLS_CA_FILE=" + file}
	}
	refused("wrong authority", "Redis's certificate is not signed by a CA in "+wrong, append(trusting(wrong), secret)...)
	refused("wrong password", `Redis refuses the login of \"dedup\"`, append(trusting(right), "DEDUP_REDIS_PASSWORD=wrong")...)
	refused("no TLS", "Redis closes each new connection", secret)
	expired, err := authority.Issue(pki.Leaf{Name: "server", Hosts: []string{"localhost", "127.0.0.1"}, Expired: true})
	require.NoError(t, err)
	require.NoError(t, r.SetCertificate(t.Context(), expired))
	refused("expired", "Redis's certificate is valid from", append(trusting(right), secret)...)
	b.check(t)
	b.checkStopped(t)
}
