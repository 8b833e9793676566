package integration

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

// It follows docs/operator/one-tenants-backlog.md.
//
//suite:full
func TestASpareRawTopicPassesAnotherTenantsBacklog(t *testing.T) {
	t.Parallel()
	const archived = 20_000
	b := newBundle(t, setup{Topics: []string{"as2", "spare"}, Partitions: 1, NoTopics: true})
	usual, spare, clean := b.raw[0], b.raw[1], b.clean[0]
	fixedClean := "DEDUP_TOPICS_CLEAN=" + clean
	b.command(t, []string{fixedClean}, "topics", "ensure", usual, spare)
	record := func(scope, key string) *kgo.Record {
		return &kgo.Record{Key: []byte(scope), Value: []byte(key), Headers: []kgo.RecordHeader{{Key: "dedup-key", Value: []byte(key)}}}
	}

	var archive []*kgo.Record
	for n := range archived {
		archive = append(archive, record("archive:as2", fmt.Sprint("old-", n)))
	}
	b.sendPlain(t, usual, archive...)
	b.sendPlain(t, usual, record("acme:as2", "stuck"), record("acme:as2", "sent-twice"))
	b.sendPlain(t, spare, record("acme:as2", "sent-twice"), record("acme:as2", "later"))

	f := b.start(t, 0, fixedClean, oneSession)
	b.awaitDuplicates(t, 1)
	var keys []string
	until(t, "all first copies", func(context.Context) (bool, error) {
		keys = nil
		for _, r := range b.committedIn(t, clean) {
			keys = append(keys, string(r.Value))
		}
		return len(keys) >= archived+3, nil
	})
	f.term(t)

	t.Logf("records before the one in the spare topic: %d", slices.Index(keys, "later"))
	require.Len(t, keys, archived+3, "a copy in each raw topic is delivered once")
	require.Less(t, slices.Index(keys, "later"), archived, "the spare topic does not wait for the archive")
	require.Greater(t, slices.Index(keys, "stuck"), archived, "what was sent before still waits, and is overtaken")
}
