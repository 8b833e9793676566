package cli

import (
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestVersionNamesTheCommit(t *testing.T) {
	t.Parallel()
	checkout := func(modified string) *debug.BuildInfo {
		return &debug.BuildInfo{Settings: []debug.BuildSetting{{Key: "vcs.revision", Value: "0123456789abcdef0123"}, {Key: "vcs.modified", Value: modified}}}
	}
	module := func(version string) *debug.BuildInfo { return &debug.BuildInfo{Main: debug.Module{Version: version}} }
	require.Equal(t, "1.0.0-dev-0123456789ab", withCommit("1.0.0-dev", checkout("false")))
	require.Equal(t, "1.0.0-dev-0123456789ab-dirty", withCommit("1.0.0-dev", checkout("true")))
	require.Equal(t, "v0.0.0-20260101000000-0123456789ab", withCommit("1.0.0-dev", module("v0.0.0-20260101000000-0123456789ab")))
	require.Equal(t, "1.0.0-dev", withCommit("1.0.0-dev", module("(devel)")))
	require.Equal(t, "v1.0.0", withCommit("v1.0.0", checkout("false")))

	require.Contains(t, describeBuild("1.0.0-dev", module("(devel)")).commit(), "unknown")
	require.Contains(t, describeBuild("v1.0.0", checkout("false")).commit(), "0123456789ab")
	require.Empty(t, describeBuild("1.0.0-dev-0123456789ab", checkout("false")).commit())
}
