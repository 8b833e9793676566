package msgkey

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEveryEntryIsComplete(t *testing.T) {
	t.Parallel()
	require.Len(t, byScheme, len(formats), "a name is used twice")
	for _, x := range formats {
		require.NotEmpty(t, x.name)
		extracted := x.name != sharedScheme && x.name != fileScheme
		require.True(t, x.since <= Version3 || !extracted, x.name)
		require.Equal(t, extracted, x.read != nil, "%s: read", x.name)
		require.Equal(t, extracted, Known(x.name), x.name)
		require.Equal(t, x.since < Version2, knownScheme([]byte(x.name)), "%s: since", x.name)
		require.NotZero(t, x.onError, "%s: onError", x.name)
		require.NotNil(t, x.shape, "%s: shape", x.name)
		require.Contains(t, []int{noSender, 1, 2}, x.sender, "%s: sender; the SQL and the console know no other position", x.name)
		require.True(t, len(x.fields) > 0 || x.moreFields != "", "%s: fields", x.name)
		if x.format != Unknown {
			require.NotEmpty(t, x.utf16, "%s: utf16", x.name)
			require.NotEmpty(t, x.absent, "%s: absent", x.name)
		}
	}
}
