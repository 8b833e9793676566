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

func TestRejectionCommands(t *testing.T) {
	t.Parallel()
	pool, _, run := outboxCLI(t)
	for range 3 {
		put(t, pool, "globex", order(1, ""))
	}
	run("relay --once --dir "+t.TempDir(), 0, "sent 4")
	for _, receipt := range []string{"007 --reject a", "008 --reject a", "009 --reject b", "010 --reject c"} {
		run("ack globex "+receipt, 0, "applied")
	}
	run("retry globex", 0, "(?s)retried 0.*--rejected for those 4")
	run("dismiss globex 007", 0, "dismissed 1")
	run("dismiss globex 007", 1, "no such rejected message")
	run("list --key 007", 0, `a \(dismissed\)`)
	run("retry globex --rejected --code a", 0, "retried 1")
	run("retry globex --rejected --code a", 1, "no such rejected message")
	testbed.Exec(t, pool, "update dedup_outbox set key_reused = true where key = '010'")
	run("retry globex --rejected", 1, "(?s)retried 1.*1 were not retried")
	run("dismiss globex --rejected -o json", 0, `"dismissed": 1`)
	for _, args := range []string{"dismiss globex", "dismiss globex 007 --rejected", "retry globex --code a", "retry globex --rejected --code="} {
		run(args, 2, "--rejected")
	}

	run("relay --once --dir "+t.TempDir(), 0, "sent 2")
	run("ack globex 008 --reject CONTRL.4.26", 0, "applied")
	run("list --unconfirmed 0s -o json", 0, `^\[\]`)
	put(t, pool, "globex", order(1, ""))
	for range 2 {
		testbed.Exec(t, pool, "update dedup_outbox set due_at = now() where key = '011'")
		run("relay --once --dir "+t.TempDir(), 0, "sent 1")
	}
	run("ack globex 011 --reject CONTRL.4.26", 0, "receipt resent")
	run("list --unconfirmed 0s", 0, "011 +acked")
}

func TestSkipCommand(t *testing.T) {
	t.Parallel()
	pool, _, run := outboxCLI(t)
	run("skip 1000", 2, "globex has only 993 values")
	run("skip globex", 2, "not a whole number")
	run("skip 5 golbex", 1, "no such agreement")
	run("skip 100", 0, "skipped 100 for globex")
	require.Equal(t, "108", put(t, pool, "globex", order(1, "")))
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
