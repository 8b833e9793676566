package auth

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func tokens(secrets ...string) []byte {
	text := "tokens:\n"
	for _, s := range secrets {
		sum := sha256.Sum256([]byte(s))
		text += fmt.Sprintf("  - {name: %s, sha256: %s, tenants: [acme], roles: [read]}\n", s, hex.EncodeToString(sum[:]))
	}
	return []byte(text)
}

func opened(t *testing.T, text []byte) (*File, string, *bytes.Buffer) {
	t.Helper()
	name := filepath.Join(t.TempDir(), "tokens.yaml")
	require.NoError(t, os.WriteFile(name, text, 0o600))
	var out bytes.Buffer
	f, err := Open(name, slog.New(slog.NewTextHandler(&out, nil)))
	require.NoError(t, err)
	return f, name, &out
}

func knows(f *File, secret string) bool {
	_, err := f.Now().Find(secret, time.Now())
	return err == nil
}

func TestChangedFileIsTaken(t *testing.T) {
	t.Parallel()
	f, name, out := opened(t, tokens("one"))
	f.Reload()
	require.Empty(t, out.String())
	require.True(t, knows(f, "one"))
	require.False(t, knows(f, "two"))

	require.NoError(t, os.WriteFile(name, tokens("one", "two"), 0o600))
	f.Reload()
	require.True(t, knows(f, "one"))
	require.True(t, knows(f, "two"))
	require.Contains(t, out.String(), "reloaded the tokens file")

	require.NoError(t, os.WriteFile(name, tokens("two"), 0o600))
	f.Reload()
	require.False(t, knows(f, "one"), "taken away")
}

// TestSymlinkSwap swaps a symlink, as Kubernetes does to update a mounted secret.
func TestSymlinkSwap(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for version, secret := range map[string]string{"v1": "one", "v2": "two"} {
		require.NoError(t, os.Mkdir(filepath.Join(dir, version), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(dir, version, "tokens.yaml"), tokens(secret), 0o600))
	}
	require.NoError(t, os.Symlink("v1", filepath.Join(dir, "data")))
	f, err := Open(filepath.Join(dir, "data", "tokens.yaml"), slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	require.True(t, knows(f, "one"))
	require.NoError(t, os.Symlink("v2", filepath.Join(dir, "next")))
	require.NoError(t, os.Rename(filepath.Join(dir, "next"), filepath.Join(dir, "data")))
	f.Reload()
	require.True(t, knows(f, "two"))
	require.False(t, knows(f, "one"))
}

func TestBrokenFileKeepsTheOldOne(t *testing.T) {
	t.Parallel()
	f, name, out := opened(t, tokens("one"))
	for _, broken := range []string{"", "tokens: [", "tokens: []", "tokens: [{name: a}]"} {
		out.Reset()
		require.NoError(t, os.WriteFile(name, []byte(broken), 0o600))
		f.Reload()
		require.True(t, knows(f, "one"), broken)
		require.Contains(t, out.String(), "level=WARN")
		require.Contains(t, out.String(), "previous tokens stay active")
		out.Reset()
		f.Reload()
		require.Empty(t, out.String(), "said once")
	}
	require.NoError(t, os.Remove(name))
	f.Reload()
	require.True(t, knows(f, "one"))
	require.Contains(t, out.String(), "no such file")

	out.Reset()
	require.NoError(t, os.WriteFile(name, tokens("one"), 0o600))
	f.Reload()
	require.Contains(t, out.String(), "reloaded", "that the fault is gone is said, too")
	require.NoError(t, os.WriteFile(name, tokens("two"), 0o600))
	f.Reload()
	require.True(t, knows(f, "two"))
}

func TestExpiredIsLogged(t *testing.T) {
	t.Parallel()
	_, _, out := opened(t, []byte(`tokens: [{name: gone, cert: "CN=gone", tenants: [a], roles: [read], expires: 2020-01-01T00:00:00Z}]`))
	require.Contains(t, out.String(), "a token has expired")
	require.Contains(t, out.String(), "client=gone")
}

func TestWatch(t *testing.T) {
	t.Parallel()
	f, name, _ := opened(t, tokens("one"))
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan struct{})
		go func() { defer close(ended); f.Watch(ctx) }()
		synctest.Wait()
		require.NoError(t, os.WriteFile(name, tokens("two"), 0o600))
		require.True(t, knows(f, "one"))
		<-time.After(reloadInterval)
		synctest.Wait()
		require.True(t, knows(f, "two"))
		cancel()
		<-ended
	})
}
