package processor

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestLimitsRejectOnlyWhatIsCertain(t *testing.T) {
	t.Parallel()
	const after, before, size = "message.timestamp.after.max.ms", "message.timestamp.before.max.ms", "max.message.bytes"
	now := time.Unix(1e9, 0)
	noise := make([]byte, 2000)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	for name, c := range map[string]struct {
		settings []string
		record   kgo.Record
		want     error
	}{
		"too large":         {[]string{size, "1999"}, kgo.Record{Value: noise}, kerr.MessageTooLarge},
		"large header":      {[]string{size, "1999"}, kgo.Record{Headers: []kgo.RecordHeader{{Value: noise}}}, kerr.MessageTooLarge},
		"fits compressed":   {[]string{size, "1000"}, kgo.Record{Value: make([]byte, 5000)}, nil},
		"unknown settings":  {nil, kgo.Record{Value: noise}, nil},
		"ahead":             {[]string{after, "1000"}, kgo.Record{Timestamp: now.Add(time.Hour)}, kerr.InvalidTimestamp},
		"within clock skew": {[]string{after, "1000"}, kgo.Record{Timestamp: now.Add(clockSkew)}, nil},
		"append time":       {[]string{after, "1000", "message.timestamp.type", "LogAppendTime"}, kgo.Record{Timestamp: now.Add(time.Hour)}, nil},
		"old":               {[]string{before, "1000"}, kgo.Record{Timestamp: now.Add(-time.Hour)}, kerr.InvalidTimestamp},
		"no timestamp":      {[]string{before, "1000"}, kgo.Record{Timestamp: time.UnixMilli(-1)}, nil},
		"unlimited":         {[]string{before, "9223372036854775807"}, kgo.Record{Timestamp: time.UnixMilli(0)}, nil},
		"compacted":         {[]string{"cleanup.policy", "compact,delete"}, kgo.Record{}, kerr.InvalidRecord},
		"empty key":         {[]string{"cleanup.policy", "compact"}, kgo.Record{Key: []byte{}}, nil},
	} {
		configs := []kadm.Config{{Key: "message.timestamp.type", Value: new("CreateTime")}}
		for i := 0; i < len(c.settings); i += 2 {
			configs = append(configs, kadm.Config{Key: c.settings[i], Value: &c.settings[i+1]})
		}
		require.ErrorIs(t, parseLimits(configs).check(&c.record, now, newLZ4()), c.want, name)
	}
}
