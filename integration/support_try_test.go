package integration

import (
	"context"
	"encoding/json"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/testtopic"
	"dedupledger/topics"
)

// newPlainBundle returns a bundle without a configuration or topics, and the flags with which
// `dedup init` keeps to its names.
func newPlainBundle(t *testing.T) (b *bundle, flags []string) {
	t.Helper()
	b = newBundle(t, setup{Unprepared: true})
	return b, b.plainFlags(t)
}

// plainFlags removes the bundle's configuration and topics, and returns the flags of a first init.
func (b *bundle) plainFlags(t *testing.T) []string {
	t.Helper()
	b.initArguments(t)
	b.raw = nil
	b.clean = nil
	return []string{
		"--kafka", b.brokers[0], "--postgres", b.db.AppURL, "--postgres-owner", b.db.OwnerURL, "--set=kafka.group=" + b.group,
		"--set=topics.duplicates=" + b.duplicates, "--set=topics.dead_letter=" + b.deadLetter, "--set=topics.create.partitions=3",
		"--set=kafka.session_timeout=45s", "--set=processor.sessions=1",
	}
}

// plainTopic creates a topic of three partitions, as someone who does not know the filter would.
func (b *bundle) plainTopic(t *testing.T, name string, settings map[string]*string, records ...*kgo.Record) (topic string) {
	t.Helper()
	topic = b.id + "." + name
	_, err := testtopic.Create(t.Context(), b.admin, 3, 1, settings, topic)
	require.NoError(t, err)
	b.raw, b.clean = append(b.raw, topic), append(b.clean, "clean."+topic)
	b.sendPlain(t, topic, records...)
	return topic
}

func (b *bundle) sendPlain(t *testing.T, topic string, records ...*kgo.Record) {
	t.Helper()
	for _, rec := range records {
		rec.Topic = topic
	}
	require.NoError(t, b.client.ProduceSync(t.Context(), records...).FirstErr())
}

// tried is the part of `dedup try -o json` that tests read.
type tried struct {
	Records  int
	Verdicts map[string]int
	Warnings []string
}

// tryTopic runs `dedup try` with the bundle's configuration.
func (b *bundle) tryTopic(t *testing.T, topic string, more ...string) (r tried) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(b.command(t, nil, append([]string{"try", topic, "-o", "json"}, more...)...)), &r))
	return r
}

// withoutConfiguration returns a bundle whose commands get an empty --config.
func (b *bundle) withoutConfiguration() *bundle { return &bundle{} }

// plainOutput is an output and the address of its raw record.
type plainOutput struct {
	*kgo.Record
	status string
	origin topics.RecordAddress
}

// awaitPlainOutputs returns n outputs of a topic, in the order of their raw records.
func (b *bundle) awaitPlainOutputs(t *testing.T, topic string, n int) (outputs []plainOutput) {
	t.Helper()
	until(t, "the outputs of "+topic, func(context.Context) (bool, error) {
		outputs = nil
		for _, rec := range b.committedIn(t, "clean."+topic, b.duplicates, b.deadLetter) {
			status, _ := topics.Last(rec.Headers, topics.HeaderStatus)
			address, _ := topics.Last(rec.Headers, topics.HeaderOrigin)
			origin, err := topics.ParseRecordAddress(string(address))
			require.NoError(t, err)
			if origin.Topic == topic {
				outputs = append(outputs, plainOutput{rec, string(status), origin})
			}
		}
		return len(outputs) >= n, nil
	})
	require.Len(t, outputs, n)
	slices.SortFunc(outputs, func(a, b plainOutput) int { return int(a.origin.Offset - b.origin.Offset) })
	return outputs
}

func countStatuses(outputs []plainOutput) map[string]int {
	counts := map[string]int{"NEW": 0, "SEEN": 0, "DRIFT": 0, "INVALID": 0}
	for _, out := range outputs {
		counts[out.status]++
	}
	return counts
}
