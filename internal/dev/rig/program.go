// Package rig configures, starts and watches dedup for tests, campaigns and benchmarks. It
// returns errors, so that programs can use it too, and it leaves judging results to its callers.
package rig

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"

	"dedupledger/internal/dev/devservices"
)

// Build compiles this checkout's dedup to path.
func Build(ctx context.Context, path string, flags ...string) error {
	args := slices.Concat([]string{"build", "-buildvcs=false", "-o", path}, flags, []string{"dedupledger/cmd/dedup"})
	if out, err := exec.CommandContext(ctx, "go", args...).CombinedOutput(); err != nil { //nolint:gosec // the caller's build flags
		return fmt.Errorf("building dedup: %w\n%s", err, out)
	}
	return nil
}

// Program is an executable and what all its runs share. It need not be dedup.
type Program struct {
	Path   string
	Config string   // passed with -c, unless it is empty
	Env    []string // NAME=value; the last value of a name counts
}

// LessGC is for a short command in a test, where CPU is scarcer than memory.
const LessGC = "GOGC=400"

// With returns a copy that has more variables.
func (p Program) With(env ...string) Program {
	p.Env = slices.Concat(p.Env, env)
	return p
}

// Environ returns this process's environment and env. It drops inherited DEDUP_ variables,
// which would change the settings under test.
func Environ(env []string) []string {
	return append(slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "DEDUP_") }), env...)
}

func (p Program) arguments(args []string) []string {
	if p.Config == "" {
		return args
	}
	return slices.Concat(args, []string{"-c", p.Config})
}

// Cmd prepares a command for a caller that connects its streams.
func (p Program) Cmd(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, p.Path, p.arguments(args)...) //nolint:gosec // the program under test
	cmd.Env = Environ(p.Env)
	return cmd
}

// Command runs a command to its end and returns all that it printed. Any exit code but 0 is an
// error that wraps *exec.ExitError.
func (p Program) Command(ctx context.Context, args ...string) (string, error) {
	out, err := p.Cmd(ctx, args...).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("dedup %s: %w\n%s", strings.Join(args, " "), err, out)
	}
	return string(out), err
}

// Migrate applies the migrations as the database's owner, and gives the ledger Secret.
func (p Program) Migrate(ctx context.Context, ownerURL string) error {
	if _, err := p.With("DEDUP_POSTGRES_URL="+ownerURL).Command(ctx, "migrate", "up"); err != nil {
		return err
	}
	return SetSecret(ctx, ownerURL)
}

// Install does what an operator does before the first start. It writes the configuration,
// migrates the database, and creates the named raw topics and the outputs.
func (p Program) Install(ctx context.Context, c Config, ownerURL string, raw ...string) error {
	if err := c.Write(p.Config); err != nil {
		return err
	}
	if err := p.Migrate(ctx, ownerURL); err != nil {
		return err
	}
	_, err := p.Command(ctx, append([]string{"topics", "ensure"}, raw...)...)
	return err
}

// Start runs a command in the background and appends its output to the file log. The process has
// a URL if the program's variables include DEDUP_HTTP_LISTEN.
func (p Program) Start(log string, args ...string) (*Process, error) {
	child, err := devservices.StartChildIn(Environ(p.Env), p.Path, p.arguments(args), log)
	if err != nil {
		return nil, err
	}
	started := &Process{Child: child}
	for _, v := range p.Env {
		if address, is := strings.CutPrefix(v, listenVariable); is {
			started.URL = "http://" + address
		}
	}
	return started, nil
}

const listenVariable = "DEDUP_HTTP_LISTEN="

// Serve is Start with the HTTP listener on a free port, unless the variables name an address.
func (p Program) Serve(log string, args ...string) (*Process, error) {
	address, err := FreeAddress()
	if err != nil {
		return nil, err
	}
	p.Env = append([]string{listenVariable + address}, p.Env...)
	return p.Start(log, args...)
}

// FreeAddress returns a loopback host:port that nothing listens on.
func FreeAddress() (string, error) {
	port, err := devservices.FreePort()
	return fmt.Sprint("127.0.0.1:", port), err
}
