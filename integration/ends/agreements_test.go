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

func put(t *testing.T, pool *pgxpool.Pool, partner string, payload []byte) (key string) {
	t.Helper()
	return testbed.Value[string](t, pool, "select key from dedup_outbox_put($1, $2, $3)", partner, testbed.Name(), payload)
}

func TestAgreeKeepsOmittedFlags(t *testing.T) {
	t.Parallel()
	pool, _, run := outboxCLI(t)
	run("agree globex --ordered --dir /srv/globex --suffix .edi --as2-from ACME --as2-to GLOBEX", 0, "^$")
	run("agree globex --receipt-timeout 4h", 0, "^$")
	require.Equal(t, "008", put(t, pool, "globex", order(2, "")))
	run("agreements", 0, `globex +edifact +default +007 +90d +4h +true +ACME to GLOBEX +/srv/globex \.edi +-`)

	run("agree globex --key-format {uuid}", 2, "at least 36 characters")
	run("agree globex --envelope x12", 2, "exactly 9 digits")
	run("agree globex --topic raw-ingest.edi", 2, "needs --scope")
	run("agree globex --topic a --dir /a", 2, `breaks the rule "destination is one of url dir and topic"`)
	for _, flag := range []string{"--counter-digits 0", "--counter-start 0", "--max-length 0", "--window 0s"} {
		run("agree globex "+flag, 2, "must be above 0")
	}
	run("agree globex --ordered=false --receipt-timeout 0s --topic orders", 0, "^$")
	run("agreements globex -o json", 0, `(?s)"envelope": "edifact".*"ordered": false.*"destination": \{\s+"topic": "orders"\s+\}`)
	run("agree globex --url=", 0, "^$")
	run("agreements globex -o json", 0, `"destination": \{\}`)
	run("agreements golbex", 1, "no agreement")

	run("cancel globex 008", 0, "cancelled 008")
	run("cancel globex 009", 1, "no message")
	run("list --status cancelled", 0, "008 +cancelled")
}

func TestRelayCommandFollowsAgreements(t *testing.T) {
	t.Parallel()
	pool, _, run := outboxCLI(t)
	dir, other, secrets, topic := t.TempDir(), t.TempDir(), t.TempDir(), bed.Topic(t, nil)
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer t" {
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	defer web.Close()
	run("agree file --dir "+dir, 0, "^$")
	run("agree web --url "+web.URL, 0, "^$")
	run("agree kafka --topic "+topic, 0, "^$")
	key := put(t, pool, "file", []byte("x"))
	put(t, pool, "web", []byte("x"))
	put(t, pool, "kafka", []byte("x"))

	run("relay --once --partner file --dir "+other, 2, "has another destination")
	run("relay --once --partner globex", 2, "has no destination")
	run("relay --once --min-backoff 1h", 1, "(?s)1 of 3 attempts failed.*globex has messages but no destination.*web is paused after http.401")
	require.FileExists(t, filepath.Join(dir, "file+"+key))
	require.Len(t, bed.Records(t, topic), 1)
	run("agreements web", 0, "http.401, paused until")

	run("agree second", 0, "^$")
	run("relay --once --dir "+other, 0, "(?s)several partners.*sent 1")
	require.NoError(t, os.WriteFile(filepath.Join(secrets, "web"), []byte("Bearer t\n"), 0o600))
	run("retry web", 0, "(?s)pause.*ended.*retried 0|retried 0.*pause.*ended")
	run("relay --once --authorization-dir "+secrets, 0, "sent 1")
}

func TestX12OrderIsAckedByA997File(t *testing.T) {
	t.Parallel()
	pool, _, run := outboxCLI(t)
	dir := t.TempDir()
	run("agree initech --envelope x12 --counter-start 4712 --receipt-timeout 4h --dir "+dir, 0, "^$")
	put(t, pool, "initech", []byte("ISA*00*          *00*          *ZZ*ACME           *ZZ*INITECH        *261102*0930*^*00501**0*P*:~"+
		"GS*PO*ACME*INITECH*20261102*0930**X*005010~ST*850*0001~BEG*00*SA*4711**20261102~SE*3*0001~GE*1*~IEA*1*~"))
	run("relay --once --partner initech", 0, "sent 1")
	sent, err := os.ReadFile(filepath.Join(dir, "initech+000004712"))
	require.NoError(t, err)
	require.Regexp(t, `\*0930\*4712\*X\*.*~GE\*1\*4712~IEA\*1\*000004712~$`, string(sent))

	const ack = "ISA*00*          *00*          *ZZ*INITECH        *ZZ*ACME           *261102*1015*^*00501*000000031*0*P*>~\r\n" +
		"GS*FA*INITECH*ACME*20261102*1015*31*X*005010~\r\nST*997*0001~\r\nAK1*PO*4712~\r\nAK9*A*1*1*1~\r\nSE*4*0001~\r\nGE*1*31~\r\nIEA*1*000000031~\r\n"
	file := func(content string) string {
		name := filepath.Join(t.TempDir(), "997.edi")
		require.NoError(t, os.WriteFile(name, []byte(content), 0o600))
		return name
	}
	run("ack --file "+file(ack[:200]), 1, "cut off")
	run("ack --file "+file(strings.ReplaceAll(ack, "INITECH", "UMBRELL")), 1, "another partner, sender or recipient")
	run("ack globex --file "+file(ack), 1, "another partner")
	run("list --partner initech", 0, "000004712 +sent")
	run("ack --file "+file(ack), 0, "997 +PO/4712 +accepted +initech +000004712 +applied")
	run("ack initech -o json --file "+file(ack), 0, `"result": "duplicate"`)
	run("list --partner initech", 0, "000004712 +acked")
}

func TestRelayHealth(t *testing.T) {
	t.Parallel()
	pool, env, _ := outboxCLI(t)
	address := freeAddress(t)
	start(t, env, binary(t), "outbox", "relay", "--dir", t.TempDir(), "--listen", address)
	testbed.Until(t, "the relay is ready", func() bool { return get(t, address+"/readyz") == "ok\n" })

	tx, err := pool.Begin(t.Context())
	require.NoError(t, err)
	defer func() { _ = tx.Rollback(t.Context()) }()
	_, err = tx.Exec(t.Context(), "lock dedup_outbox_agreement") // the database stops answering
	require.NoError(t, err)
	require.Empty(t, get(t, address+"/readyz"))
	require.Equal(t, "ok\n", get(t, address+"/healthz"))
	require.NoError(t, tx.Rollback(t.Context()))
	testbed.Until(t, "the relay is ready again", func() bool { return get(t, address+"/readyz") == "ok\n" })
}
