package decode

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/msgkey"
	"dedupledger/topics"
)

func TestAHeaderCannotPoseAsTheRecordKey(t *testing.T) {
	t.Parallel()
	rec := &kgo.Record{Headers: []kgo.RecordHeader{{Key: msgkey.HeaderRecordKey, Value: []byte("forged")}}}
	for _, name := range []string{msgkey.HeaderRecordKey, strings.ToUpper(msgkey.HeaderRecordKey)} {
		rec.Key = nil
		_, ok := Headers(topics.Input{}, rec)(name, 0)
		require.False(t, ok)
		rec.Key = []byte("real")
		key, _ := Headers(topics.Input{}, rec)(name, 0)
		require.Equal(t, "real", string(key))
		_, ok = Headers(topics.Input{}, rec)(name, 1)
		require.False(t, ok)
	}
}

func TestAttemptOf(t *testing.T) {
	t.Parallel()
	for value, want := range map[string]string{
		"gw/sqs:1": "gw/sqs:1", "gw/a/b": "gw/a/b", "": "", "gw": "", "/x": "", "gw/\x00": "", "gw/\xff": "",
		"gw/" + strings.Repeat("x", maxAttempt): "",
	} {
		got := attemptOf(topics.Input{}, []kgo.RecordHeader{{Key: topics.HeaderAttempt, Value: []byte(value)}})
		require.Equal(t, want, got, "%.20q", value)
	}
	require.Empty(t, attemptOf(topics.Input{}, nil))
}
