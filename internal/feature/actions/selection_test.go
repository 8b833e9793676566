package actions

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAPartnerOrTypeIsShortAndHasNoControlCharacter(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]bool{
		"":                       true,
		"Müller & Söhne":         true,
		strings.Repeat("ü", 200): true,
		strings.Repeat("a", 201): false,
		"INVOIC\n":               false,
		"a\u202eb":               false,
	} {
		require.Equal(t, want, isFactText(text), "%q", text)
	}
}
