package auth

import (
	"encoding/json"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/oauth2-proxy/mockoidc"
	"github.com/stretchr/testify/require"
)

const groupEntries = `  - {group: acme-ops, tenants: [acme], roles: [read, operate], rate: 5/s}
  - {group: beta-audit, tenants: [beta], roles: [read, payload], rate: 9/s}
  - {group: former, tenants: ["*"], roles: [read], expires: 2001-01-01}
  - {claim: realm_access.roles=admin, tenants: ["*"], roles: [read]}
  - {claim: "https://hub.example/team=cn=edi", tenants: [gamma], roles: [read]}
  - {claim: email=maria@hub.example, tenants: [delta], roles: [read]}
`

// absent removes a claim from a token.
const absent = "(absent)"

type providerBundle struct {
	*Authenticator
	mock     *mockoidc.MockOIDC
	fileName string
	down     atomic.Bool
	requests atomic.Int64
	ahead    time.Duration // of this server's clock
	answers  sync.Map      // path -> JSON value or status that replaces the mock's response
	log      strings.Builder
}

func withProvider(t *testing.T) *providerBundle {
	t.Helper()
	b := &providerBundle{}
	var err error
	b.mock, err = mockoidc.NewServer(nil)
	require.NoError(t, err)
	require.NoError(t, b.mock.AddMiddleware(func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if b.requests.Add(1); b.down.Load() {
				w.WriteHeader(http.StatusBadGateway)
				return
			}
			answer, replaced := b.answers.Load(r.URL.Path)
			switch status, isStatus := answer.(int); {
			case !replaced:
				next.ServeHTTP(w, r)
			case isStatus:
				w.WriteHeader(status)
			case r.URL.Path == mockoidc.UserinfoEndpoint && !strings.HasPrefix(r.Header.Get("Authorization"), "Bearer "):
				w.WriteHeader(http.StatusUnauthorized)
			default:
				w.Header().Set("Content-Type", "application/json")
				_ = json.NewEncoder(w).Encode(answer)
			}
		})
	}))
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, b.mock.Start(listener, nil))
	t.Cleanup(func() { _ = b.mock.Shutdown() })
	p, err := NewProvider(OIDC{Issuer: b.mock.Issuer(), ClientID: "console", Audience: "api", UserClaim: "preferred_username"}, slog.New(slog.NewTextHandler(&b.log, nil)))
	require.NoError(t, err)
	start := time.Now()
	p.now = func() time.Time { return start.Add(b.ahead) }
	b.Authenticator = &Authenticator{Provider: p, Now: p.now, SessionLifetime: time.Hour}
	require.NoError(t, b.Ledger.Open(t.Context(), &memoryStore{secret: "the secret"}))
	b.File, b.fileName, _ = opened(t, append(tokens("one"), groupEntries...))
	return b
}

func (b *providerBundle) claims(changes jwt.MapClaims) jwt.MapClaims {
	all := jwt.MapClaims{
		"iss": b.mock.Issuer(), "aud": "api", "sub": "17", "exp": time.Now().Add(time.Hour).Unix(),
		"preferred_username": "jürgen", "groups": []string{"acme-ops"},
	}
	maps.Copy(all, changes)
	maps.DeleteFunc(all, func(_ string, value any) bool { return value == absent })
	return all
}

func (b *providerBundle) signed(t *testing.T, changes jwt.MapClaims) string {
	t.Helper()
	token, err := b.mock.Keypair.SignJWT(b.claims(changes))
	require.NoError(t, err)
	return token
}

func (b *providerBundle) present(token string) (Client, error) {
	return b.Authenticate(call("127.0.0.1:4000", "Bearer "+token))
}

func (b *providerBundle) user(t *testing.T, changes jwt.MapClaims) *Client {
	t.Helper()
	c, err := b.present(b.signed(t, changes))
	require.NoError(t, err)
	return &c
}

func TestClaimsGiveAccess(t *testing.T) {
	t.Parallel()
	b := withProvider(t)
	c := b.user(t, nil)
	require.Equal(t, []any{"oidc+17", "jürgen", []Role{RoleRead, RoleOperate}}, []any{c.Name, c.Person, c.Roles})
	for name, want := range map[string]struct {
		claims  jwt.MapClaims
		tenants string
	}{
		"no claim":         {nil, ""},
		"another group":    {jwt.MapClaims{"groups": []string{"acme", "ACME-OPS", ""}}, ""},
		"expired entry":    {jwt.MapClaims{"groups": []string{"former"}}, ""},
		"not a list":       {jwt.MapClaims{"groups": "beta-audit"}, "beta"},
		"two groups":       {jwt.MapClaims{"groups": []any{"beta-audit", 7, "acme-ops"}}, "acme beta"},
		"nested":           {jwt.MapClaims{"realm_access": map[string]any{"roles": []string{"admin"}}}, "acme beta gamma delta"},
		"in another claim": {jwt.MapClaims{"groups": []string{"admin"}}, ""},
		"URL as name":      {jwt.MapClaims{"https://hub.example/team": "cn=edi"}, "gamma"},
		"verified email":   {jwt.MapClaims{"email": "maria@hub.example", "email_verified": true}, "delta"},
		"unverified email": {jwt.MapClaims{"email": "maria@hub.example"}, ""},
	} {
		claims := jwt.MapClaims{"groups": nil}
		maps.Copy(claims, want.claims)
		c := b.user(t, claims)
		var tenants []string
		for _, tenant := range []string{"acme", "beta", "gamma", "delta"} {
			if c.For(RoleRead).MayTenant(tenant) {
				tenants = append(tenants, tenant)
			}
		}
		require.Equal(t, want.tenants, strings.Join(tenants, " "), name)
		require.Equal(t, want.tenants != "", c.Is(RoleRead), name)
	}

	require.NoError(t, os.WriteFile(b.fileName, tokens("one"), 0o600))
	b.File.Reload()
	require.Empty(t, b.user(t, nil).Roles, "the entry was removed")
}

func TestRolesStayWithTheirTenants(t *testing.T) {
	t.Parallel()
	c := withProvider(t).user(t, jwt.MapClaims{"groups": []string{"acme-ops", "beta-audit"}})
	for role, want := range map[Role]string{RoleOperate: "acme", RolePayload: "beta"} {
		tenant, only := c.For(role).OnlyTenant()
		require.Equal(t, []any{want, true, true}, []any{tenant, only, c.For(role).Is(role)})
		require.False(t, c.For(RoleRead).Is(role), "not for all tenants that it may read")
	}
	require.False(t, c.For(RoleRegister).Is(RoleRegister))
	require.Equal(t, []float64{9, 5}, []float64{c.For(RoleRead).Rate, c.For(RoleOperate).Rate})
}

func TestUsersGetValidDistinctNames(t *testing.T) {
	t.Parallel()
	b, names := withProvider(t), map[string]bool{}
	for _, subject := range []string{"17", "auth0|a/b", "auth0|a/c", strings.Repeat("x", 255), "\x1b[2J"} {
		c := b.user(t, jwt.MapClaims{"sub": subject, "preferred_username": "two\nlines"})
		require.NoError(t, NameError(c.Name))
		require.True(t, printableName(c.Person), c.Person)
		require.NotContains(t, names, c.Name)
		names[c.Name] = true
	}
}

func TestInvalidBearerTokensAreRefused(t *testing.T) {
	t.Parallel()
	b := withProvider(t)
	unsigned, err := jwt.NewWithClaims(jwt.SigningMethodNone, b.claims(nil)).SignedString(jwt.UnsafeAllowNoneSignatureType)
	require.NoError(t, err)
	symmetric, err := jwt.NewWithClaims(jwt.SigningMethodHS256, b.claims(nil)).SignedString(b.mock.Keypair.PublicKey.N.Bytes())
	require.NoError(t, err)
	valid, other := strings.Split(b.signed(t, nil), "."), strings.Split(b.signed(t, jwt.MapClaims{"sub": "18"}), ".")
	for name, token := range map[string]string{
		"expired":          b.signed(t, jwt.MapClaims{"exp": time.Now().Add(-time.Hour).Unix()}),
		"no expiry":        b.signed(t, jwt.MapClaims{"exp": 0}),
		"not valid yet":    b.signed(t, jwt.MapClaims{"nbf": time.Now().Add(time.Hour).Unix()}),
		"another issuer":   b.signed(t, jwt.MapClaims{"iss": b.mock.Issuer() + "2"}),
		"another audience": b.signed(t, jwt.MapClaims{"aud": "console"}),
		"no subject":       b.signed(t, jwt.MapClaims{"sub": ""}),
		"unsigned":         unsigned,
		"symmetric":        symmetric,
		"changed":          valid[0] + "." + other[1] + "." + valid[2],
		"no signature":     valid[0] + "." + valid[1] + ".",
		"no JWT":           "two",
	} {
		_, err := b.present(token)
		require.ErrorIs(t, err, ErrAuthInvalid, name)
	}
	require.EqualValues(t, 2, b.requests.Load(), "configuration and keys were read once")
}

func TestProviderOutage(t *testing.T) {
	t.Parallel()
	b := withProvider(t)
	b.down.Store(true)
	_, err := b.present("one")
	require.NoError(t, err)
	_, err = b.present("two")
	require.ErrorIs(t, err, ErrAuthInvalid)
	require.Zero(t, b.requests.Load(), "token clients never wait for the provider")
	token := b.signed(t, nil)
	_, err = b.present(token)
	require.ErrorIs(t, err, ErrProvider, "down from the start")

	b.down.Store(false)
	b.ahead += keysPause
	b.user(t, nil)

	b.down.Store(true)
	b.ahead += keysInterval
	require.Error(t, b.Provider.refresh(t.Context()).err)
	b.user(t, nil)
}

func TestKeysRotate(t *testing.T) {
	t.Parallel()
	b := withProvider(t)
	old := b.signed(t, nil)
	b.user(t, nil)
	var err error
	b.mock.Keypair, err = mockoidc.RandomKeypair(2048)
	require.NoError(t, err)
	b.ahead += keysPause
	b.user(t, nil)
	_, err = b.present(old)
	require.ErrorIs(t, err, ErrAuthInvalid)
}

func TestSessionsExpire(t *testing.T) {
	t.Parallel()
	b := withProvider(t)
	cfg := &b.Provider.cfg
	cfg.ConsoleURL = "https://dedup.invalid"
	cfg.SessionKey.File = b.fileName // any long text
	id, err := b.Provider.identify(t.Context(), b.signed(t, nil), b.File.Now())
	require.NoError(t, err)
	cookie, err := b.SignIn().session(id)
	require.NoError(t, err)
	b.ahead = time.Hour - time.Second
	_, err = inSession(b.Authenticator, cookie)
	require.NoError(t, err)
	b.ahead = time.Hour
	_, err = inSession(b.Authenticator, cookie)
	require.ErrorIs(t, err, ErrAuthInvalid)
}

func TestInvalidGroupEntries(t *testing.T) {
	t.Parallel()
	for entry, want := range map[string]string{
		`{group: ""}`:                   "tokens[0].group",
		`{claim: groups}`:               "a claim and its value",
		`{claim: {groups: a}}`:          "a claim and its value",
		`{group: a, claim: b=c}`:        "cannot be combined",
		`{group: a, name: b}`:           "takes no name",
		`{group: a, roles: [read]}`:     "tokens[0].tenants",
		`{group: a, tenants: ["acme"]}`: "tokens[0].roles",
	} {
		_, err := parse("tokens.yaml", []byte("tokens:\n  - "+entry))
		require.ErrorContains(t, err, want)
	}
}
