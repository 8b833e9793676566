//go:build tools

package ends

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/testbed"
)

func TestAS2AgainstPyas2lib(t *testing.T) {
	t.Parallel()
	python, err := filepath.Abs("../../.services/python/bin/python")
	require.NoError(t, err)
	script, err := filepath.Abs("testdata/as2_partner.py")
	require.NoError(t, err)
	address := freeAddress(t)
	partner := start(t, nil, python, script, strings.TrimPrefix(address, "127.0.0.1:"))
	testbed.Until(t, "the partner listens", func() bool { return strings.Contains(partner.Log(), "listening") })
	requests := func() []string { return regexp.MustCompile(`(?m)^request .*`).FindAllString(partner.Log(), -1) }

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
