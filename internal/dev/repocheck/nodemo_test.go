package repocheck

import (
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNodemoLeavesOutTheFakeServices(t *testing.T) {
	t.Parallel()
	// -export compiles the packages, so a build that breaks under the tag fails here.
	dependencies := func(tags string) string {
		cmd := exec.CommandContext(t.Context(), "go", "list", "-buildvcs=false", "-deps", "-export", "-tags="+tags, "./cmd/dedup")
		cmd.Dir = root
		cmd.Env = append(cmd.Environ(), "CGO_ENABLED=0") // as in make build; -race turns it on
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, string(out))
		return string(out)
	}
	full, minimal := dependencies(""), dependencies("nodemo")
	for _, name := range []string{"kfake", "miniredis", "gopher-lua", "embedded-postgres", "internal/dev/devservices"} {
		require.Contains(t, full, name)
		require.NotContains(t, minimal, name)
	}
}
