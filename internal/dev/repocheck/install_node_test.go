package repocheck

import (
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestInstallNamesAnOldNode(t *testing.T) {
	t.Parallel()
	const old, next = "need Node 26", "programs that are not installed"
	script := readRoot(t, "internal/dev/devservices/install.sh")
	for version, want := range map[string]string{"v8.17.0": old, "v25.9.0": old, "v26.0.0": next, "v27.1.0": next} {
		cmd := exec.CommandContext(t.Context(), "sh", "-c", "dirname() { echo .; }; node() { echo "+version+"; }\n"+script)
		cmd.Env = []string{"PATH=" + t.TempDir()} // nothing can be installed
		out, err := cmd.CombinedOutput()
		require.Error(t, err)
		require.Contains(t, string(out), want, version)
	}
}
