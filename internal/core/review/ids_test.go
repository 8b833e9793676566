package review

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
)

func TestABareIDIsFoundWhereverTheTopicHasIt(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		typed        string
		finds, skips []string
	}{
		{
			typed: "order-1",
			finds: []string{"hdr:order-1", "json:order-1", "headers:order-1", "record_key:order-1", "xml:order-1", "ce:%2Fshop/order-1"},
			skips: []string{"json:order-10", "json:Order-1", "json:shop/order-1", "ce:order-1/7", "rest:acme/order-1"},
		},
		{typed: "shop/17", finds: []string{"hdr:shop%2F17", "json:shop%2F17", "json:shop/17"}, skips: []string{"json:17"}},
		{typed: " Mü 1 ", finds: []string{"json:M%C3%BC%201"}},
		{typed: "hdr:order-1", finds: []string{"hdr:order-1"}, skips: []string{"json:order-1"}},
		{typed: "json:order-1", finds: []string{"json:order-1"}, skips: []string{"hdr:order-1"}},
		{typed: " ", skips: []string{"", "hdr:"}},
	} {
		for _, key := range c.finds {
			require.True(t, HasID(key, IDKeys(c.typed)), "%q finds %s", c.typed, key)
		}
		for _, key := range c.skips {
			require.False(t, HasID(key, IDKeys(c.typed)), "%q skips %s", c.typed, key)
		}
	}
}

func TestALongIDIsFoundUnderItsShortenedKey(t *testing.T) {
	t.Parallel()
	id := strings.Repeat("order-", 50)
	version := msgkey.CurrentVersion()
	chain, err := msgkey.Options{Version: version, JSONPointers: []string{"/id"}}.NewChain(msgkey.JSON)
	require.NoError(t, err)

	found, code := chain.Extract(&msgkey.Message{Value: []byte(`{"id":"` + id + `"}`)})
	require.Empty(t, code)
	require.Contains(t, IDKeys(id), found.Key)
}
