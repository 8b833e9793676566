package ends

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/integration/program"
	"dedupledger/integration/testbed"
	"dedupledger/internal/dev/rig"
)

var bed testbed.Bed

func TestMain(m *testing.M) {
	if spec := os.Getenv(roleVariable); spec != "" {
		fmt.Fprintln(os.Stderr, play(spec))
		os.Exit(1)
	}
	os.Exit(bed.Main(m))
}

func binary(t *testing.T) string {
	t.Helper()
	path, err := program.Path()
	require.NoError(t, err)
	return path
}

// dedup runs a command, checks its exit code and returns all that it printed.
func dedup(t *testing.T, env []string, code int, args ...string) string {
	t.Helper()
	cmd := rig.Program{Path: binary(t), Env: env}.Cmd(t.Context(), args...)
	out, err := cmd.CombinedOutput()
	require.Equal(t, code, cmd.ProcessState.ExitCode(), "%v: %v\n%s", args, err, out)
	return string(out)
}

func start(t *testing.T, env []string, path string, args ...string) *rig.Process {
	t.Helper()
	child, err := rig.Program{Path: path, Env: env}.Start(filepath.Join(t.TempDir(), "log"), args...)
	require.NoError(t, err)
	t.Cleanup(func() {
		require.NoError(t, child.Kill())
		if t.Failed() {
			t.Log(child.Log())
		}
	})
	return child
}

func freeAddress(t *testing.T) string {
	t.Helper()
	address, err := rig.FreeAddress()
	require.NoError(t, err)
	return address
}

// get returns the body of a 200 response, or "".
func get(t *testing.T, address string) string {
	t.Helper()
	code, body, _ := (&rig.Process{URL: "http://" + address}).Get(t.Context(), "")
	if code != http.StatusOK {
		return ""
	}
	return body
}

// hub is a migrated ledger with its topics, and the environment of its filter.
type hub struct {
	env                 []string
	raw, clean, address string
}

func newHub(t *testing.T) hub {
	t.Helper()
	id, ctx := rig.ID(testbed.Name()), context.WithoutCancel(t.Context())
	db, err := bed.CreateDatabase(ctx, string(id))
	require.NoError(t, err)
	h := hub{raw: id.Raw("orders"), clean: id.Clean("orders"), address: freeAddress(t)}
	admin := kadm.NewClient(bed.Kafka(t))
	t.Cleanup(func() {
		_, err := admin.DeleteTopics(ctx, h.raw, h.clean, id.Duplicates(), id.DeadLetter())
		require.NoError(t, errors.Join(err, db.Drop(ctx)))
	})
	p := rig.Program{Path: binary(t), Config: filepath.Join(t.TempDir(), "dedup.yaml")}
	require.NoError(t, p.Install(t.Context(), rig.Config{
		ID: id, Brokers: bed.KafkaBrokers, Redis: []string{bed.RedisAddr}, Postgres: db.AppURL, Partitions: 2,
		Settings: rig.Settings{"redis.timeout": "2s", "processor.sessions": "1", "processor.slot": "0", "http.call_timeout": "1m"},
	}, db.OwnerURL, h.raw))
	h.env = []string{"DEDUP_CONFIG=" + p.Config, "DEDUP_HTTP_LISTEN=" + h.address}
	return h
}

// run starts the filter and its API.
func (h hub) run(t *testing.T) {
	t.Helper()
	start(t, h.env, binary(t), "run")
	testbed.Until(t, "the filter is ready", func() bool { return get(t, h.address+"/readyz") != "" })
}
