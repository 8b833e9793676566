package kubernetes

import (
	"errors"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/program"
)

// helped remembers the calls that the program knows, which saves starting it
// hundreds of times.
var helped sync.Map

// help asks the program for the help of a call, which it gives only if it knows
// the command and each flag.
func help(t *testing.T, args []string) (string, error) {
	t.Helper()
	require.NotEmpty(t, args)
	call := strings.Join(args, " ")
	if _, known := helped.Load(call); known {
		return "", nil
	}
	binary, err := program.Path()
	require.NoError(t, err)
	out, err := exec.CommandContext(t.Context(), binary, append(slices.Clip(args), "--help")...).CombinedOutput()
	command := "dedup"
	for _, word := range args {
		if !regexp.MustCompile(`^[a-z]+$`).MatchString(word) {
			break
		}
		command += " " + word
	}
	if err == nil && !strings.Contains(string(out), command+" ") {
		err = errors.New("no such command: " + command) // of one it does not know the program shows the help of its parent
	}
	if err == nil {
		helped.Store(call, true)
	}
	return string(out), err
}
