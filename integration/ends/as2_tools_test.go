//go:build tools

package ends

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/testbed"
)

// startPyas2lib starts a partner whose storage fails while the file fault exists.
func startPyas2lib(t *testing.T) (address, fault string, requests func() []string) {
	t.Helper()
	python, err := filepath.Abs("../../.services/python/bin/python")
	require.NoError(t, err)
	script, err := filepath.Abs("testdata/as2_partner.py")
	require.NoError(t, err)
	address, fault = freeAddress(t), filepath.Join(t.TempDir(), "fault")
	partner := start(t, nil, python, script, strings.TrimPrefix(address, "127.0.0.1:"), fault)
	testbed.Until(t, "the partner listens", func() bool { return strings.Contains(partner.Log(), "listening") })
	return address, fault, func() []string { return regexp.MustCompile(`(?m)^request .*`).FindAllString(partner.Log(), -1) }
}

func TestAS2AgainstPyas2lib(t *testing.T) {
	t.Parallel()
	address, _, requests := startPyas2lib(t)
	pool, _, run := outboxCLI(t)
	run("cancel globex 007", 0, "cancelled")
	run("agree globex --as2-from ACME --as2-to GLOBEX --url http://"+address, 0, "^$")
	key := put(t, pool, "globex", order(1, ""))

	// The partner takes the order, but its MDN is lost. The same bytes are then a duplicate.
	run("relay --once --min-backoff 1h", 1, "http.no_response")
	run("retry globex", 0, "retried 0")
	run("relay --once", 0, "sent 1")
	run("list --key "+key, 0, "acked +2")
	id := testbed.Value[string](t, pool, "select btrim(headers ->> 'Message-ID', '<>') from dedup_outbox where key = $1", key)
	request := fmt.Sprintf("request %s %x ", id, sha256.Sum256(order(1, key)))
	require.Equal(t, []string{request + "processed multipart/report", request + "processed/Warning multipart/report"}, requests())

	const signedMDN = `{"Disposition-Notification-Options": "signed-receipt-protocol=optional, pkcs7-signature; signed-receipt-micalg=optional, sha256"}`
	for i, c := range []struct {
		path, headers, kind string
		code                int
		want                string
	}{
		{"/", signedMDN, "signed", 0, "acked +1"},
		{"/strict", "{}", "report", 1, "rejected +1 +mdn.insufficient-message-security"},
		{"/strict", signedMDN, "signed", 1, "rejected +1 +mdn.insufficient-message-security"},
	} {
		run("agree globex --url http://"+address+c.path, 0, "^$")
		key := testbed.Value[string](t, pool, "select key from dedup_outbox_put('globex', $1, $2, '', $3)", fmt.Sprint(i), order(i, ""), c.headers)
		run("relay --once", c.code, "")
		run("list --key "+key, 0, c.want)
		require.Regexp(t, "^request "+key+".* multipart/"+c.kind+"$", requests()[len(requests())-1])
	}
}

func TestStorageFaultOfPyas2libRejectsNothing(t *testing.T) {
	t.Parallel()
	address, fault, requests := startPyas2lib(t)
	pool, _, run := outboxCLI(t)
	run("cancel globex 007", 0, "cancelled")
	run("agree globex --as2-from ACME --as2-to GLOBEX --url http://"+address, 0, "^$")
	testbed.Exec(t, pool, "select dedup_outbox_put('globex', n::text, $1) from generate_series(1, 300) n", order(1, ""))
	count := func(status string) int {
		return testbed.Value[int](t, pool, "select count(*) from dedup_outbox where status = $1", status)
	}

	require.NoError(t, os.WriteFile(fault, nil, 0o600))
	run("relay --once --partner-workers 4 --min-backoff 1h", 1, "mdn.unexpected-processing-error")
	require.Equal(t, 300, count("pending"))
	require.Len(t, requests(), 4, "the partner is paused")

	require.NoError(t, os.Remove(fault))
	for _, code := range []int{1, 0} { // the first MDN is lost
		run("retry globex", 0, "retried 0")
		run("relay --once --partner-workers 4 --min-backoff 1h", code, "")
	}
	require.Equal(t, 300, count("acked"))
	require.Equal(t, 300+4+1, testbed.Value[int](t, pool, "select sum(attempts) from dedup_outbox"))
}

func TestPyas2libShowsMessageIDsReusedAfterARestore(t *testing.T) {
	t.Parallel()
	address, _, _ := startPyas2lib(t)
	pool, _, run := outboxCLI(t)
	run("cancel globex 007", 0, "cancelled")
	run("agree web --envelope as2 --key-format {type}{counter}@acme.example --as2-from ACME --as2-to GLOBEX --url http://"+address, 0, "^$")
	send := func(code int, pattern string) {
		t.Helper()
		testbed.Exec(t, pool, "select dedup_outbox_put('web', gen_random_uuid()::text, uuid_send(gen_random_uuid()), 'ORD') from generate_series(1, 5)")
		run("relay --once --workers 1 --min-backoff 1h", code, pattern)
	}
	send(1, "http.no_response")
	run("retry web", 0, "retried 0")
	run("relay --once --workers 1", 0, "sent 5")
	const restore = "delete from dedup_outbox; delete from dedup_outbox_counter"

	testbed.Exec(t, pool, restore)
	send(1, "5 of 5 attempts failed")
	run("list --status rejected", 0, "(?s)(mdn.duplicate-document.*){5}")

	testbed.Exec(t, pool, restore)
	run("skip 100", 0, "skipped 100 for globex, web")
	send(0, "sent 5")
	run("list --status acked", 0, "ORD000000101@acme.example")
}
