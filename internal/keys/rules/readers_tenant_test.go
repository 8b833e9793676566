package rules

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestACallerGetsOnlyItsTenantsTypes(t *testing.T) {
	t.Parallel()
	set := setWithTypes(t, `
- {name: of-acme, root: Note, class: once, match: "acme-*:as2"}
- {name: of-birch, root: Note, class: once, match: "{birch,cedar}:*"}`)
	note := []byte("<Note/>")

	for glob, want := range map[string][]string{
		"*": {"of-acme", "of-birch"}, "acme-de": {"of-acme"}, "a*": {"of-acme"}, "c*": {"of-birch"}, "acme": nil, "d*": nil,
	} {
		tenants, err := NewTenants(glob)
		require.NoError(t, err)
		var got []string
		for _, reader := range set.ReadersOf(note, tenants) {
			if d := reader.ReadType(note); d != nil {
				got = append(got, d.Type.Name)
			}
		}
		require.ElementsMatch(t, want, got, glob)
		require.Equal(t, slices.Contains(want, "of-acme"), set.IsUnnumberedType("OF-ACME", tenants), glob)
	}
}
