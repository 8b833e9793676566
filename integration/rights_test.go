package integration

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/devservices"
	"dedupledger/topics/acl"
)

// restricted is a bundle whose filter is held to its rights on Kafka whatever
// services the run has, and has none yet.
func restrictedBundle(t *testing.T, s setup) *bundle {
	t.Helper()
	s.Ungranted = true
	if shared.services.KafkaRestricted == "" {
		k, err := shared.services.StartKafka(t.Context(), devservices.KafkaOptions{Restricted: true})
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, k.Close()) })
		s.Kafka, s.Restricted = k.Addr(), k.RestrictedAddr()
	}
	return newBundle(t, s)
}

// namedRights are the filter's, each topic by its own name.
func (b *bundle) namedRights() acl.List {
	named := func(topics []string) (names []acl.Name) {
		for _, topic := range topics {
			names = append(names, acl.Named(topic))
		}
		return names
	}
	return acl.Filter(named(b.raw), named(b.outputs()), b.group)
}

func (b *bundle) revoke(t *testing.T, rights ...acl.Entry) {
	t.Helper()
	require.NoError(t, devservices.Revoke(t.Context(), b.client, devservices.UserFilter, rights...))
}

// isRaw tells the right to read a raw topic: without it the topic is not seen.
func (b *bundle) isRaw(r acl.Entry) bool { return slices.Contains(b.raw, r.Name.Text) }

var grantLine = regexp.MustCompile(`kafka-acls\.sh --bootstrap-server \S+ --add --allow-principal User:filter((?: --operation \w+)+) --(topic|group|transactional-id) (\S+?)( --resource-pattern-type prefixed)?(?: &&|["\s]|\\|$)`)

// apply does what the kafka-acls.sh lines in a text say.
func (b *bundle) apply(t *testing.T, text string) {
	t.Helper()
	lines := grantLine.FindAllStringSubmatch(text, -1)
	require.NotEmpty(t, lines, text)
	for _, l := range lines {
		for operation := range strings.SplitSeq(strings.TrimPrefix(l[1], " --operation "), " --operation ") {
			b.allow(t, devservices.UserFilter, acl.Entry{
				Resource: acl.Resource(l[2]), Name: acl.Name{Text: l[3], Prefixed: l[4] != ""}, Operation: acl.Operation(operation),
			})
		}
	}
}

// withDuplicates is a message for each partition of each topic, between two
// repeats in the first partition of the first topic, and a broken one in the last
// of the last.
func (b *bundle) withDuplicates(name string) (messages []message) {
	at := func(topic int, partition int32, m message) {
		m.Topic, m.Partition = topic, partition
		messages = append(messages, m)
	}
	at(0, 0, keyed("acme:as2", "again", []byte("x")))
	for topic := range b.raw {
		for p := range int32(b.partitions) {
			at(topic, p, keyed("acme:as2", fmt.Sprintf("%s-%d-%d", name, topic, p), []byte(name)))
		}
	}
	at(0, 0, keyed("acme:as2", "again", []byte("x")))
	at(len(b.raw)-1, int32(b.partitions)-1, cutOrder("acme:edifact", name))
	return messages
}

// awaitPlace waits for the output of one raw record.
func (k *tracker) awaitPlace(t *testing.T, p place) {
	t.Helper()
	k.await(t, func() (missing int, ok bool) { return 1 - min(k.seen[p], 1), k.seen[p] > 0 })
}
