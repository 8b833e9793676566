package ends

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/integration/program"
	"dedupledger/integration/testbed"
	"dedupledger/internal/devservices"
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
	cmd := exec.CommandContext(t.Context(), binary(t), args...)
	cmd.Env = env
	out, err := cmd.CombinedOutput()
	require.Equal(t, code, cmd.ProcessState.ExitCode(), "%v: %v\n%s", args, err, out)
	return string(out)
}

func start(t *testing.T, env []string, path string, args ...string) *devservices.Child {
	t.Helper()
	child, err := devservices.StartChildIn(env, path, args, filepath.Join(t.TempDir(), "log"))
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
	port, err := devservices.FreePort()
	require.NoError(t, err)
	return fmt.Sprint("127.0.0.1:", port)
}

// get returns the body of a 200 response, or "".
func get(t *testing.T, address string) string {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+address, nil)
	require.NoError(t, err)
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return ""
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		return ""
	}
	return string(body)
}

// hub is a migrated ledger with its topics, and the environment of its filter.
type hub struct {
	env                 []string
	raw, clean, address string
}

func newHub(t *testing.T) hub {
	t.Helper()
	id, ctx := testbed.Name(), context.WithoutCancel(t.Context())
	db, err := bed.CreateDatabase(ctx, id)
	require.NoError(t, err)
	h := hub{raw: id + ".raw", clean: id + ".clean", address: freeAddress(t)}
	admin := kadm.NewClient(bed.Kafka(t))
	t.Cleanup(func() {
		_, err := admin.DeleteTopics(ctx, h.raw, h.clean, id+".duplicates", id+".dead")
		require.NoError(t, errors.Join(err, db.Drop(ctx)))
	})
	h.env = []string{
		"DEDUP_KAFKA_BROKERS=" + strings.Join(bed.KafkaBrokers, ","), "DEDUP_KAFKA_GROUP=" + id,
		"DEDUP_REDIS_ADDRS=" + bed.RedisAddr, "DEDUP_REDIS_PREFIX=" + id + ":", "DEDUP_REDIS_TIMEOUT=2s", "DEDUP_POSTGRES_URL=" + db.OwnerURL,
		"DEDUP_TOPICS_RAW=^(" + id + `)\.raw$`, "DEDUP_TOPICS_CLEAN=$1.clean",
		"DEDUP_TOPICS_DUPLICATES=" + id + ".duplicates", "DEDUP_TOPICS_DEAD_LETTER=" + id + ".dead",
		"DEDUP_TOPICS_CREATE_PARTITIONS=2", "DEDUP_TOPICS_CREATE_REPLICATION=1",
		"DEDUP_PROCESSOR_SESSIONS=1", "DEDUP_PROCESSOR_SLOT=0", "DEDUP_HTTP_LISTEN=" + h.address, "DEDUP_HTTP_CALL_TIMEOUT=1m",
	}
	dedup(t, h.env, 0, "migrate", "up")
	dedup(t, h.env, 0, "topics", "ensure", h.raw)
	return h
}

// run starts the filter and its API.
func (h hub) run(t *testing.T) {
	t.Helper()
	start(t, h.env, binary(t), "run")
	testbed.Until(t, "the filter is ready", func() bool { return get(t, h.address+"/readyz") != "" })
}
