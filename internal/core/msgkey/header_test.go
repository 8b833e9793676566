package msgkey_test

import (
	"encoding/binary"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
)

func TestExplicit(t *testing.T) {
	t.Parallel()
	tests := map[string]struct {
		value, key string
		code       msgkey.Code
	}{
		"trimmed":            {value: "\r\n\t A 1 \t\r\n", key: "hdr:A%201"},
		"canonical, trimmed": {value: " x12:a/b \n", key: "x12:a/b"},
		"octets":             {value: "\xFF\xDC", key: "hdr:%FF%DC"},
		"NUL is no blank":    {value: "\x00", key: "hdr:%00"},
		"null":               {code: msgkey.HeaderEmptyKey},
		"blank":              {value: " \r\n\t", code: msgkey.HeaderEmptyKey},
		"4097 blanks":        {value: strings.Repeat(" ", 4097), code: msgkey.HeaderKeyTooLong},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			key, code := msgkey.Explicit([]byte(tt.value))
			require.Equal(t, tt.code, code)
			require.Equal(t, tt.key, key)
		})
	}
	key, code := msgkey.Explicit([]byte(strings.Repeat("k", msgkey.MaxExplicit)))
	require.Empty(t, code)
	requireRoundTrip(t, key)
}

func TestHeaderKeyHasNoDate(t *testing.T) {
	t.Parallel()
	found, code := attempt(t, msgkey.Header, message(nil, map[string]string{"dedup-key": "edifact:a/b/1"}))
	require.Empty(t, code)
	require.Equal(t, "edifact:a/b/1", found.KeyWithDate())
	require.Equal(t, "edifact:a/b/1", found.FullKey())
}

func TestBinaryNumbersNeverShareAKey(t *testing.T) {
	t.Parallel()
	chain, err := msgkey.Options{Version: msgkey.CurrentVersion()}.NewChain(msgkey.Header, msgkey.Content)
	require.NoError(t, err)
	result := func(header []byte) string {
		found, code := chain.Extract(message([]byte("x"), map[string]string{"dedup-key": string(header)}))
		return found.Key + string(code)
	}

	for _, order := range []binary.AppendByteOrder{binary.BigEndian, binary.LittleEndian} {
		keys := map[string]bool{}
		for n := range uint64(10_000) {
			number := order.AppendUint64(nil, n)
			key := result(number)
			if strings.IndexByte("\t\n\r ", byte(n)) >= 0 {
				require.Equal(t, string(msgkey.HeaderBinaryKey), key, n)
				continue
			}
			require.False(t, keys[key], n)
			require.True(t, strings.HasPrefix(key, "hdr:"), n)
			keys[key] = true
		}
	}

	require.Equal(t, string(msgkey.HeaderBinaryKey), result([]byte("\xC3\x28\n")), "invalid UTF-8")
	require.Equal(t, "hdr:K%C3%B6ln", result([]byte(" Köln\r\n")))
	require.Equal(t, "hdr:"+strings.Repeat("%01", 15), result([]byte(strings.Repeat("\x01", 15)+" ")), "a UUID")
}
