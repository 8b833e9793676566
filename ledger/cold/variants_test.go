package cold

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A statement's variants differ from it only by their added column or condition.
func TestVariantsFollowTheirStatements(t *testing.T) {
	t.Parallel()
	same := func(want, got string) {
		t.Helper()
		require.Equal(t, strings.Fields(want), strings.Fields(got))
	}
	requireDeadline := func(f function, args int) {
		t.Helper()
		require.Equal(t, f.name+"_deadline", withDeadline[f.name].name)
		same(fmt.Sprintf("%s where dedup_deadline_1($%d)", f.sql, args+1), withDeadline[f.name].sql)
	}
	requireDeadline(plainFunction, strings.Count(plainFunction.sql, "$"))
	const args = registerArgs + 1
	for _, f := range []function{callFunction, callIfKnown} {
		sole := withSoleCheck[f.name]
		require.Equal(t, f.name+"_sole", sole.name)
		same(fmt.Sprintf("select dedup_reused_1($%d, $%d),%s", args+1, args+2, strings.TrimPrefix(f.sql, "select")), sole.sql)
		requireDeadline(f, args)
		requireDeadline(sole, args+2)
	}
}
