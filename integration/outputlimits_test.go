package integration

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
)

func (b *bundle) setMaxMessageBytes(t *testing.T, topic string, n int) {
	t.Helper()
	answers, err := b.admin.AlterTopicConfigs(t.Context(), []kadm.AlterConfig{{Op: kadm.SetConfig, Name: "max.message.bytes", Value: new(strconv.Itoa(n))}}, topic)
	require.NoError(t, err)
	require.NoError(t, answers[0].Err)
}

func sentTo(topic int, partition int32, m message) message {
	m.Topic, m.Partition = topic, partition
	return m
}
