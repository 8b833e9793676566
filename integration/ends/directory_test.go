package ends

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUnwritableDirectoryIsNamed(t *testing.T) {
	t.Parallel()
	_, env, run := outboxCLI(t)
	dir, err := os.MkdirTemp("", "dedup-ends-") //nolint:usetesting // another user must reach it
	require.NoError(t, err)
	defer os.RemoveAll(dir)
	program, err := os.ReadFile(binary(t))
	require.NoError(t, err)
	path, out := filepath.Join(dir, "dedup"), filepath.Join(dir, "out")
	require.NoError(t, os.Chmod(dir, 0o755))
	require.NoError(t, os.Mkdir(out, 0o555))
	syscall.ForkLock.RLock() // a parallel test's child would inherit the open file and make it busy
	err = os.WriteFile(path, program, 0o755)
	syscall.ForkLock.RUnlock()
	require.NoError(t, err)
	relay := func(args ...string) string {
		cmd := exec.CommandContext(t.Context(), path, append([]string{"outbox", "relay", "--once"}, args...)...)
		cmd.Env, cmd.Dir = env, dir
		if os.Geteuid() == 0 { // root may write anywhere
			cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
		}
		output, err := cmd.CombinedOutput()
		require.Equal(t, 1, cmd.ProcessState.ExitCode(), "%v\n%s", err, output)
		return string(output)
	}
	require.Regexp(t, "not writable.*permission denied", relay("--dir", out))
	run("agree globex --dir "+out, 0, "^$")
	require.Contains(t, relay(), "file.permission_denied")
}
