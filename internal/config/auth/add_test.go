package auth

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

func numberedEntry(n int) string {
	return fmt.Sprintf(`- {name: c%d, sha256: "%064d", tenants: ["*"], roles: [read]}`, n, n)
}

func tokenDelivered() error { return nil }

func TestAddKeepsTheOtherEntries(t *testing.T) {
	t.Parallel()
	first := numberedEntry(1)
	for old, keepsLayout := range map[string]bool{
		"# ours": true, "tokens:": true, "tokens:\n" + first: true, "\ufefftokens:\r\n\r\n    " + first + " # ours\r\n": true,
		"tokens: []": false, "# ours\ntokens: [" + first[2:] + "]": false, "tokens:\n" + first + "\n...\n": false,
	} {
		name := filepath.Join(t.TempDir(), "tokens.yaml")
		require.NoError(t, os.WriteFile(name, []byte(old), 0o600))
		require.NoError(t, Add(name, numberedEntry(2), tokenDelivered), old)
		text, set, err := read(name)
		require.NoError(t, err)
		require.Equal(t, 1+strings.Count(old, "c1"), set.Clients(), old)
		require.Equal(t, keepsLayout, strings.HasPrefix(string(text), old), old)
		require.Equal(t, strings.Count(old, "# ours"), strings.Count(string(text), "# ours"))
	}
}

func TestAddLeavesAnInvalidFileAlone(t *testing.T) {
	t.Parallel()
	for _, old := range []string{"kafka: {brokers: [k]}\n", "flows: []\n", "tokens:\n- {name: a}\n", "tokens: [", "tokens:\n" + numberedEntry(2)} {
		name := filepath.Join(t.TempDir(), "tokens.yaml")
		require.NoError(t, os.WriteFile(name, []byte(old), 0o600))
		require.Error(t, Add(name, numberedEntry(2), tokenDelivered), old)
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		require.Equal(t, old, string(text))
	}
}

func TestAddConcurrently(t *testing.T) {
	t.Parallel()
	name := filepath.Join(t.TempDir(), "tokens.yaml")
	var g errgroup.Group
	for n := range 8 {
		g.Go(func() error { return Add(name, numberedEntry(n+1), tokenDelivered) })
	}
	require.NoError(t, g.Wait())
	require.ErrorIs(t, Add(name, numberedEntry(9), func() error { return os.ErrClosed }), os.ErrClosed)
	set, err := Read(name)
	require.NoError(t, err)
	require.Equal(t, 8, set.Clients())
}
