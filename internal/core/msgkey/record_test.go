package msgkey_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
)

func TestRecordKeyAndHeaders(t *testing.T) {
	t.Parallel()
	type headers = map[string]string
	long := strings.Repeat("x", msgkey.MaxExplicit+1)
	for _, c := range []struct {
		extractor string
		headers   headers
		want      string
	}{
		{msgkey.RecordKey, headers{msgkey.HeaderRecordKey: "cust/1"}, "record_key:cust%2F1"},
		{msgkey.RecordKey, headers{msgkey.HeaderRecordKey: "\x00\x00\x00\x0a"}, "record_key:%00%00%00%0A"},
		{msgkey.RecordKey, headers{msgkey.HeaderRecordKey: "\x20"}, "record_key:%20"},
		{msgkey.RecordKey, nil, "record_key.missing"},
		{msgkey.RecordKey, headers{msgkey.HeaderRecordKey: ""}, "record_key.empty"},
		{msgkey.RecordKey, headers{msgkey.HeaderRecordKey: long}, "record_key.too_long"},
		{msgkey.Headers, headers{"source": "a/b", "event-id": "\x00\x20"}, "headers:a%2Fb/%00%20"},
		{msgkey.Headers, headers{"source": "a"}, "headers.missing"},
		{msgkey.Headers, headers{"source": "a", "event-id": " "}, "headers.empty"},
		{msgkey.Headers, headers{"source": long, "event-id": "1"}, "headers.too_long"},
	} {
		chain, err := msgkey.Options{KeyHeaders: []string{"Source", "event-id"}}.NewChain(msgkey.Header, c.extractor)
		require.NoError(t, err)
		found, code := chain.Extract(message(nil, c.headers))
		require.Equal(t, c.want, found.Key+string(code))
	}
	for _, names := range [][]string{nil, {""}, {" id"}, {"id", "ID"}} {
		_, err := msgkey.Options{KeyHeaders: names}.NewChain(msgkey.Headers)
		var refused *msgkey.OptionError
		require.ErrorAs(t, err, &refused)
		require.Equal(t, "KeyHeaders", refused.Option)
	}
}

func TestExplicitKeysKnowOnlyTheSchemesOfTheirVersion(t *testing.T) {
	t.Parallel()
	key, _ := msgkey.Version2.Explicit([]byte("record_key:7"))
	require.Equal(t, "hdr:record_key%3A7", key)
	key, _ = msgkey.Version3.Explicit([]byte("record_key:7"))
	require.Equal(t, "record_key:7", key)
}
