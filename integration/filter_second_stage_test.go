package integration

import (
	"context"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/topics"
)

// A consumer of the first clean topic writes its results to the second raw topic, as docs/engineer/add-a-topic.md
// says. It forwards all other headers, and so also the first stage's scope.
//
//suite:full
func TestASecondStageDeliversEachResultOnce(t *testing.T) {
	t.Parallel()
	b := newBundle(t, fanOutSetup())
	(&operated{bundle: b}).edit(t, "topics:\n", "topics:\n  scope_from: [header, key]\n")
	f := newFanOut(t, b, true)
	f.f = f.start(t, 0)
	resultsFrom := func(first, count int) (results []*kgo.Record) {
		var inputs []*kgo.Record
		until(t, "the first stage's deliveries", func(context.Context) (bool, error) {
			inputs = f.committedIn(t, f.clean[0])
			return len(inputs) == first+count, nil
		})
		for _, in := range inputs[first:] {
			headers := slices.DeleteFunc(slices.Clone(in.Headers), func(h kgo.RecordHeader) bool { return h.Key == topics.HeaderKey })
			headers = append(headers, kgo.RecordHeader{Key: topics.HeaderKey, Value: []byte(header(in, topics.HeaderID))})
			results = append(results, &kgo.Record{Key: in.Key, Value: in.Value, Headers: headers})
		}
		return results
	}

	require.Equal(t, "NEW NEW", f.verdictsOfPlain(t, f.billing, orderOf(1, 5), orderOf(2, 5)))
	require.Equal(t, "NEW NEW", f.verdictsOfPlain(t, f.shipping, resultsFrom(0, 2)...))
	require.Equal(t, "SEEN SEEN", f.verdictsOfPlain(t, f.shipping, resultsFrom(0, 2)...), "the consumer has crashed before its commit")

	replay := []string{"replay", "--topic", f.billing, "--since", "1h", "--id"}
	actDone[client.Replay](t, f.operated, append(replay, "same")...)
	require.Equal(t, "SEEN SEEN", f.verdictsOfPlain(t, f.shipping, resultsFrom(2, 2)...))
	actDone[client.Replay](t, f.operated, append(replay, "anew", "--new-id")...)
	require.Equal(t, "NEW NEW", f.verdictsOfPlain(t, f.shipping, resultsFrom(4, 2)...))
}
