package auth

import (
	"context"
	"errors"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

type memoryStore struct {
	secret string
	ended  []string
	outage error
}

func (m *memoryStore) Access(context.Context) (string, []string, error) {
	return m.secret, m.ended, m.outage
}

func (m *memoryStore) SignOut(_ context.Context, session string, _ time.Time) error {
	if m.outage == nil {
		m.ended = append(m.ended, session)
	}
	return m.outage
}

func (m *memoryStore) SignedOut(_ context.Context, session string) (bool, error) {
	return slices.Contains(m.ended, session), m.outage
}

func serverOn(t *testing.T, store Store) *Authenticator {
	t.Helper()
	d := &Authenticator{SessionLifetime: time.Hour}
	require.NoError(t, d.Ledger.Open(t.Context(), store))
	return d
}

func startSession(t *testing.T, d *Authenticator, token string) string {
	t.Helper()
	cookie, err := d.StartSession(call("192.0.2.1:4000", "Bearer "+token))
	require.NoError(t, err)
	return cookie
}

func inSession(d *Authenticator, cookie string) (Client, error) {
	return d.Authenticate(call("192.0.2.1:4000", SessionScheme+cookie))
}

func TestTheSecretCountsOnlyWithoutATokensFile(t *testing.T) {
	t.Parallel()
	_, err := new(Authenticator).Authenticate(call("127.0.0.1:4000", "Bearer the-secret"))
	require.ErrorIs(t, err, ErrAuthInvalid, "before the ledger is open")

	d := serverOn(t, &memoryStore{secret: "the-secret"})
	for header, want := range map[string]error{"Bearer the-secret": nil, "": ErrSecretMissing, "Bearer ": ErrSecretMissing, "Bearer other": ErrAuthInvalid} {
		_, err := d.Authenticate(call("127.0.0.1:4000", header))
		require.ErrorIs(t, err, want, header)
	}
	cookie := startSession(t, d, "the-secret")
	d.File, _, _ = opened(t, tokens("one"))
	_, err = d.Authenticate(call("127.0.0.1:4000", "Bearer the-secret"))
	require.ErrorIs(t, err, ErrAuthInvalid)
	_, err = inSession(d, cookie)
	require.ErrorIs(t, err, ErrAuthInvalid)
}

func TestASessionOutlastsNeitherItsTimeNorItsToken(t *testing.T) {
	t.Parallel()
	d := serverOn(t, &memoryStore{secret: "the-secret"})
	file, name, _ := opened(t, tokens("one"))
	d.File = file
	now := time.Now()
	d.Now = func() time.Time { return now }
	cookie := startSession(t, d, "one")
	c, err := inSession(d, cookie)
	require.NoError(t, err)
	require.Equal(t, "one", c.Name)
	_, err = d.StartSession(call("192.0.2.1:4000", SessionScheme+cookie))
	require.ErrorIs(t, err, ErrAuthInvalid, "it cannot renew itself")

	now = now.Add(time.Hour)
	_, err = inSession(d, cookie)
	require.ErrorIs(t, err, ErrAuthInvalid)

	cookie = startSession(t, d, "one")
	require.NoError(t, os.WriteFile(name, tokens("two"), 0o600))
	file.Reload()
	_, err = inSession(d, cookie)
	require.ErrorIs(t, err, ErrAuthInvalid)
}

func TestSessionsInAnOutage(t *testing.T) {
	t.Parallel()
	store := &memoryStore{secret: "the-secret"}
	one := serverOn(t, store)
	other := serverOn(t, store)
	ended := startSession(t, one, "the-secret")
	require.NoError(t, one.EndSession(t.Context(), ended))
	other.Ledger.Reload(t.Context())

	store.outage = errors.New("no answer")
	other.Ledger.Reload(t.Context())
	_, err := inSession(other, ended)
	require.ErrorIs(t, err, ErrAuthInvalid)
	open := startSession(t, one, "the-secret")
	_, err = inSession(other, open)
	require.NoError(t, err, "the console can show the outage")
	require.ErrorIs(t, one.EndSession(t.Context(), open), store.outage)
}
