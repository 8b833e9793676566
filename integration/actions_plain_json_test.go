package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
)

//suite:full
func TestPlainJSONIsReleasedWithoutAWordOfAccounts(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true}), true)
	o.saveNothing(t)
	o.f = o.start(t, 0)
	payment := func(iban string) message { return keyed("acme:orders", "paid", []byte(`{"iban":"`+iban+`"}`)) }
	at := o.feed(t, stampedOrder("expired", 1, 1), stampedOrder("kept", 1, 1), payment("1"),
		stampedOrder("expired", 2, 1), stampedOrder("kept", 2, 1), payment("2"))[3:]
	o.expireRaw(t, 1)
	o.deleteRecords(t, o.clean[0], 0, 1)

	server := []string{"DEDUP_SERVER=" + o.f.url}
	for _, plain := range at[:2] {
		require.NotContains(t, o.adviceOn(t, plain).Advice, "account")
		for _, args := range [][]string{{"diff"}, {"diff", "-o", "json"}, {"explain"}, {"explain", "-o", "html"}} {
			printed := o.try(t, server, append(args, plain.String())...)
			require.NotEmpty(t, printed.stdout+printed.stderr)
			require.NotRegexp(t, "not be checked|unchecked", printed.stdout+printed.stderr, args)
		}
	}
	require.NotContains(t, o.printed(t, "review", "--changes"), "not be checked")

	o.refused(t, "payee has changed", "release", "--reason-code", "hash.body/1")
	require.Equal(t, []string{at[2].String()}, o.openItems(t))
}
