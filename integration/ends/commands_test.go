package ends

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"dedupledger/integration/testbed"
)

// outboxCLI returns a database, its environment, and a function that runs a subcommand and
// matches its exit code and output.
func outboxCLI(t *testing.T) (*pgxpool.Pool, []string, func(args string, code int, pattern string)) {
	t.Helper()
	pool := bed.Pool(t)
	env := []string{"DEDUP_OUTBOX_URL=" + pool.Config().ConnString(), "DEDUP_KAFKA_BROKERS=" + strings.Join(bed.KafkaBrokers, ",")}
	run := func(args string, code int, pattern string) {
		t.Helper()
		out := dedup(t, env, code, strings.Fields("outbox "+args)...)
		require.Regexp(t, pattern, out)
		require.NotContains(t, out, "warning")
	}
	run("list", 1, "run dedup outbox migrate")
	run("migrate", 0, "up to date")
	run("agree globex --envelope edifact --counter-start 7 --counter-digits 3 --receipt-timeout 1d", 0, "^$")
	require.Equal(t, "007", testbed.Value[string](t, pool, "select key from dedup_outbox_put('globex', $1, $2)", "order\x1b[2J", order(1, "")))
	return pool, env, run
}

func TestOutboxCommands(t *testing.T) {
	t.Parallel()
	pool, env, run := outboxCLI(t)
	dir, topic := t.TempDir(), bed.Topic(t, nil)
	run("ack globex 007", 1, "not been sent")
	run("relay --once --scope acme:edi --topic "+topic, 0, "sent 1")
	require.Equal(t, order(1, "007"), bed.Records(t, topic)[0].Value)
	run("ack globex 007 --reject CONTRL.4", 0, "receipt applied")
	run("ack globex 007", 1, "the opposite")
	run("list --status rejected", 0, `globex +007 +rejected +1 +CONTRL.4 +order[^\x1b]+$`)
	run("retry globex 007", 0, "retried 1")
	dedup(t, env[:1], 0, "outbox", "relay", "--once", "--suffix", ".edi", "--dir", dir) // without Kafka settings
	require.FileExists(t, filepath.Join(dir, "globex+007.edi"))
	run("ack globex 007 -o json", 0, `"receipt": "applied"`)
	run("retry globex 007", 1, "no dead, rejected or cancelled")
	testbed.Exec(t, pool, "update dedup_outbox set finished_at = now() - interval '100 days'")
	run("purge --older-than 180d", 0, "deleted 0")
	run("purge", 0, "deleted 1")
	run("list -o json", 0, `^\[\]`)
	run("ack globex 007", 1, "no message")

	run("list --status done", 2, "not pending")
	run("agree globex --envelope ftp", 2, "envelope")
	run("relay", 2, "no agreement has a destination")
	run("relay --topic a --dir "+dir, 2, "at most one")
	run("relay --dir "+dir+"/missing", 2, "not a directory")
	run("relay --workers -1 --dir "+dir, 2, "negative")
	run("relay --partner globex --topic raw-ingest.edi", 2, "needs --scope")
	run("relay --scope acme --topic raw-ingest.edi", 2, "needs --scope")
	run("list --partner golbex --status dead", 1, "no agreement.*golbex")
	run("list --partner globex -o json", 0, `^\[\]`)
	run("retry golbex", 1, "no agreement.*golbex")
	run("relay --partner golbex --dir "+dir, 1, "no agreement.*golbex")
}

func TestRelayCommandReportsDeadMessages(t *testing.T) {
	t.Parallel()
	_, env, run := outboxCLI(t)
	partner := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer t" {
			w.WriteHeader(http.StatusBadRequest)
		}
	}))
	defer partner.Close()
	run("relay --once --url "+partner.URL, 1, "1 of 1 attempts failed")

	address, credentials := freeAddress(t), filepath.Join(t.TempDir(), "authorization")
	require.NoError(t, os.WriteFile(credentials, []byte("\ufeffBearer t\r\n"), 0o600))
	relay := start(t, env, binary(t), "outbox", "relay", "--url", partner.URL, "--authorization-file", credentials, "--listen", address)
	await := func(series string) {
		testbed.Until(t, series, func() bool { return strings.Contains(get(t, address+"/metrics"), series) })
	}
	await(`dedup_outbox_messages{status="dead"} 1`)
	run("retry globex", 0, "retried 1")
	await(`dedup_outbox_messages{status="sent"} 1`)
	require.NoError(t, relay.Stop(t.Context()))
	require.Zero(t, relay.ExitCode())
}
