package client

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTokenFileEncodings(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"ab", "\nab \r\n", "\ufeffab\n", "\xff\xfea\x00b\x00\r\x00\n\x00", "\xfe\xff\x00a\x00b"} {
		require.Equal(t, "ab", tokenIn(text))
	}
}
