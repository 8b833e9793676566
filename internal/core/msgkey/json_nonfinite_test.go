package msgkey_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
)

func TestNaNAndInfinityDoNotHideTheID(t *testing.T) {
	t.Parallel()
	for value, want := range map[string]string{
		`{"level":NaN,"id":"t-1"}`:                  "json:t-1",
		`{"id":7,"a":[Infinity,{"b":-Infinity}]}`:   "json:7",
		`{"a":"\"","b":NaN,"id":"NaN or Infinity"}`: "json:NaN%20or%20Infinity",
		"\x00\x00\x00\x00\x01" + `{"a":NaN,"id":7}`: "json:7",

		`{"id":NaN}`:               string(msgkey.JSONNotScalar),
		`{"id":-Infinity}`:         string(msgkey.JSONNotScalar),
		`{"id":7,"a":NaN`:          string(msgkey.JSONNotJSON),
		`{"id":7,"a":NaN,"b":"c`:   string(msgkey.JSONNotJSON),
		`{"id":7,"a":Infin}`:       string(msgkey.JSONNotJSON),
		`{"id":7,"a":[NaNNaN]}`:    string(msgkey.JSONNotJSON),
		`{"id":7,"a":NaN}{"id":8}`: string(msgkey.JSONNotJSON),
	} {
		for _, name := range []string{msgkey.JSON, msgkey.Auto} {
			chain, err := msgkey.Options{Version: msgkey.CurrentVersion(), JSONPointers: []string{"/id"}}.NewChain(name)
			require.NoError(t, err)
			m := &msgkey.Message{Value: []byte(value)}

			found, code := chain.Extract(m)
			require.Equal(t, want, found.Key+string(code), value)
			attempt := chain.Attempts(m)[0]
			require.Equal(t, want, attempt.Found.Key+string(attempt.Code), value)
		}
	}

	event := []byte(`{"specversion":"1.0","source":"s","id":"1","data":NaN}`)
	chain, err := msgkey.NewChain(msgkey.CE)
	require.NoError(t, err)
	found, _ := chain.Extract(message(event, map[string]string{"content-type": "application/cloudevents+json"}))
	require.Equal(t, "ce:s/1", found.Key)
}

func TestAValueWithNaNIsComparedByItsBytes(t *testing.T) {
	t.Parallel()
	for _, name := range []string{msgkey.HashBody, msgkey.HashJCS} {
		mode, err := msgkey.NewMode(name)
		require.NoError(t, err)
		_, hasForm := mode.Canonical(&msgkey.Message{Value: []byte(`{"id":7,"a":NaN}`)})
		require.False(t, hasForm, name)
	}
}

func TestAValueWithNaNKeepsTheKeyOfALaterExtractor(t *testing.T) {
	t.Parallel()
	chain, err := msgkey.Options{Version: msgkey.Version1, JSONPointers: []string{"/id"}}.NewChain(msgkey.JSON, msgkey.Header)
	require.NoError(t, err)
	found, _ := chain.Extract(message([]byte(`{"id":7,"a":NaN}`), map[string]string{"dedup-key": "k"}))
	require.Equal(t, "hdr:k", found.Key)
}
