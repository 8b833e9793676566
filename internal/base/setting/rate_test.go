package setting

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestParseRate(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]int{"20k/s": 20_000, "1/s": 1, "500": 500, "1000k": maxRate, "1001k/s": 0, "0/s": 0, "-1": 0, "k/s": 0, "": 0, "1.5k": 0} {
		n, err := ParseRate(text)
		require.Equal(t, want, n, text)
		require.Equal(t, want == 0, err != nil, text)
	}
}
