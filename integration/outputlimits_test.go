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

func TestSizeLimitIsPerTopic(t *testing.T) {
	t.Parallel()
	const small, large = 0, 1
	b := newBundle(t, setup{Topics: []string{"small", "large"}, Partitions: 1})
	b.setMaxMessageBytes(t, b.clean[small], 1<<20)
	big := noise(2 << 20)
	tooBig := sentTo(small, 0, keyed("acme:rest", "big", big))
	tooBig.Want.Code = "output.rejected"
	messages := []message{tooBig, sentTo(large, 0, keyed("beta:rest", "big", big))}
	for i := range 8 { // each fits, but not together
		messages = append(messages, sentTo(small, 0, keyed("acme:rest", strconv.Itoa(i), big[:400<<10])))
	}
	b.produce(t, messages...)
	f := b.start(t, 0, "DEDUP_PROCESSOR_SESSIONS=1")
	b.awaitOutputs(t)
	require.Equal(t, b.clean[large], b.outputOf(t, 1).Record.Topic)
	require.Equal(t, len(big), len(b.outputOf(t, 0).Record.Value), "the dead letter keeps its payload") //nolint:testifylint // Len would print it

	b.setMaxMessageBytes(t, b.clean[small], 4<<20)
	b.check(t)
	b.produce(t, sentTo(small, 0, keyed("acme:rest", "big", big)))
	b.check(t)
	require.Equal(t, map[string]int{"NEW": 10, "INVALID": 1}, b.statuses(t))
	f.term(t)
	b.checkStopped(t)
}
