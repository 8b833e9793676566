package cli

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestTryTakesScopesFromRecordsOnlyOnARawIngestTopic(t *testing.T) {
	t.Parallel()
	keys := map[string][]string{
		"raw-ingest.b":     {"tenant40:as4", "tenant41:as4", "tenant40:as4"},
		"raw-ingest.mixed": {"tenant40:as4", "tenant41:as4", "7", "8", "9"},
		"raw-ingest.plain": {"7", "8"},
		"raw-ingest.empty": nil,
		"orders":           {"customer:17", "customer:18"},
	}
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "raw-ingest.b", "raw-ingest.mixed", "raw-ingest.plain", "raw-ingest.empty", "orders"))
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	kafka, err := kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()...))
	require.NoError(t, err)
	t.Cleanup(kafka.Close)
	var headers []kgo.RecordHeader
	for name, value := range map[string]string{"Message-ID": "1", "ce_id": "1", "ce_source": "/shop", "ce_specversion": "1.0"} {
		headers = append(headers, kgo.RecordHeader{Key: name, Value: []byte(value)})
	}
	for topic := range keys {
		for _, key := range keys[topic] {
			rec := &kgo.Record{Topic: topic, Key: []byte(key), Value: []byte(`{"messageId":"1"}`), Headers: headers}
			require.NoError(t, kafka.ProduceSync(t.Context(), rec).FirstErr())
		}
	}

	const apart, together = "own tenant", "one scope default:"
	for args, want := range map[string]struct {
		scopes    string
		delivered int
	}{
		"raw-ingest.b --id /messageId":                     {apart, 2},
		"raw-ingest.b --id header:message-id":              {apart, 2},
		"raw-ingest.b --id cloudevents":                    {apart, 2},
		"raw-ingest.b --id content":                        {apart, 2},
		"raw-ingest.b --id record-key":                     {together, 2},
		"raw-ingest.b --id debezium":                       {together, 0},
		"raw-ingest.b --id /messageId --tenant none":       {together, 1},
		"raw-ingest.b":                                     {apart, 0},
		"raw-ingest.mixed --id /messageId":                 {apart, 2},
		"raw-ingest.plain --id /messageId":                 {together, 2},
		"raw-ingest.empty --id /messageId":                 {apart, 0},
		"orders --id /messageId":                           {together, 2},
		"orders --id /messageId --tenant none":             {together, 1},
		"orders --id /messageId --tenant record-key":       {apart, 2},
		"orders --id /messageId --tenant header:ce_source": {apart, 1},
		"orders --tenant record-key":                       {apart, 0},
		"orders --id /messageId --scope-from key":          {apart, 2},
	} {
		o := call{}.run(t, strings.Fields("try -o json --kafka "+cluster.ListenAddrs()[0]+" "+args)...)
		require.Equal(t, exitDone, o.code, o.stderr)
		var report struct {
			Scopes      string
			Verdicts    map[string]int
			Suggestions []struct{ Key string }
		}
		require.NoError(t, json.Unmarshal([]byte(o.stdout), &report))
		require.Contains(t, report.Scopes, want.scopes, args)
		require.Equal(t, want.delivered, report.Verdicts["NEW"], args)
		if args == "raw-ingest.b" {
			require.Contains(t, report.Suggestions, struct{ Key string }{"header:message-id"})
			require.NotContains(t, report.Suggestions, struct{ Key string }{"record-key"}, "it would pass one message of each tenant")
		}
	}
}
