package visible

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTextSpellsOutWhatCannotBeSeen(t *testing.T) {
	t.Parallel()
	require.Equal(t, "Müller\t& Co", Text("Müller\t& Co"))
	require.Equal(t, "a⟨U+202E⟩b⟨U+001B⟩[2J⟨U+000A⟩", Text("a\u202eb\x1b[2J\n"))
}
