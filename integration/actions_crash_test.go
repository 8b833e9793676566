package integration

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// launchAction starts an action without waiting for it.
func (o *operated) launchAction(t *testing.T, args ...string) *filter {
	t.Helper()
	binary, err := shared.binary()
	require.NoError(t, err)
	return o.launchCommand(t, binary, strings.Join(args, " ")+" --reason INC-88", "DEDUP_SERVER="+o.f.url)
}
