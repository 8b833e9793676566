package msgkey_test

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
)

// TestDocumentNamesEveryCode keeps the page that readers of dead letters look
// codes up in complete.
func TestDocumentNamesEveryCode(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../../docs/reference/reason-codes.md")
	require.NoError(t, err)
	for _, c := range msgkey.Codes() {
		require.Contains(t, string(page), "`"+string(c)+"`")
	}
	page, err = os.ReadFile("README.md")
	require.NoError(t, err)
	for _, name := range msgkey.Names() {
		require.Contains(t, string(page), "\n| `"+name+"` |")
	}
	page, err = os.ReadFile("../../../docs/engineer/keys-of-other-messages.md")
	require.NoError(t, err)
	for _, name := range msgkey.HeaderNames() {
		require.Contains(t, string(page), "`"+name+"`")
	}
	page, err = os.ReadFile("../../../docs/engineer/how-payloads-are-compared.md")
	require.NoError(t, err)
	for _, name := range msgkey.ModeNames() {
		require.Contains(t, string(page), "`"+name+"`")
	}
}
