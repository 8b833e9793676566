package rules

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// applying is the slow way to see what decides a scope's keys.
func (m KeyRules) applying(scope string) (values []string) {
	for _, r := range m {
		if matches, err := ScopeGlob(r.Match); err == nil && matches(scope) {
			values = append(values, r.Set["namespace"]...)
		}
	}
	return values
}

func TestDrawnChangesOfRules(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	globs := []string{"a:x", "a:*", "b:*", "b:y", "*:x", "*:y*", "{a,c}:y", "c?:*", "*:*"}
	edit := func(m KeyRules) KeyRules {
		m = slices.Clone(m)
		r := KeyRule{Match: globs[random.IntN(len(globs))], Set: map[string][]string{"namespace": {strconv.Itoa(random.Int())}}}
		if i := random.IntN(len(m)); i > 0 && i < len(m)-1 && random.IntN(2) == 0 { // move or replace one
			r = []KeyRule{r, m[i]}[random.IntN(2)]
			m = slices.Delete(m, i, i+1)
		}
		return slices.Insert(m, 1+random.IntN(len(m)-1), r)
	}
	for range 2000 {
		was := edit(edit(edit(edit(KeyRules{versionRule(4), {Match: AllScopes}}))))
		is := edit(edit(was))
		changed := globOf(was.Changed(is))
		for _, scope := range []string{"a:x", "a:y", "b:x", "b:y", "c:y", "cc:x", "cc:yy", "d:z"} {
			require.True(t, changed.match(scope) || slices.Equal(was.applying(scope), is.applying(scope)), "%s: %v, %v", scope, was, is)
		}

		stored := was.entries().diff(is.entries())
		require.Equal(t, was, stored.apply(is.entries()).keyRules())
	}
}
