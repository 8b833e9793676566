package rollout

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

func goneTo(topic, clean string) ledger.PartitionState {
	return ledger.PartitionState{Topic: topic, Outputs: ledger.Outputs{clean: nil, "duplicates": nil, "dead-letter": nil}}
}

func TestARestartNeitherJoinsNorPartsListedTopics(t *testing.T) {
	t.Parallel()
	const (
		apart    = "topics: {ids: {raw-ingest.a: /id, raw-ingest.b: /id}}"
		together = "topics: {ids: {raw-ingest.a: /id, raw-ingest.b: /id}, clean: clean.all}"
	)
	wentApart := []ledger.PartitionState{goneTo("raw-ingest.a", "clean.a"), goneTo("raw-ingest.b", "clean.b")}
	wentTogether := []ledger.PartitionState{goneTo("raw-ingest.a", "clean.all"), goneTo("raw-ingest.b", "clean.all")}

	for name, c := range map[string]struct {
		was, is   string
		positions []ledger.PartitionState
		waits     bool
	}{
		"joined":          {apart, together, wentApart, true},
		"parted":          {together, apart, wentTogether, true},
		"only renamed":    {apart, "topics: {ids: {raw-ingest.a: /id, raw-ingest.b: /id}, clean: new.$1}", wentApart, false},
		"one is filtered": {apart, together, wentApart[:1], false},
		"unlisted topics": {"", "topics: {clean: clean.all}", wentApart, false},
	} {
		l := ledgerOf(t, c.was)
		l.positions = c.positions
		require.True(t, l.process(t, c.was).filters(t), name)
		require.Equal(t, c.waits, !l.process(t, c.is).filters(t), name)

		l.mustActivate(t, c.is)
		require.True(t, l.process(t, c.is).filters(t), name)
	}
}

func TestAnActivatedJoinOutlastsLaterChanges(t *testing.T) {
	t.Parallel()
	const (
		apart    = "topics: {ids: {raw-ingest.a: /id, raw-ingest.b: /id}}"
		together = "topics: {ids: {raw-ingest.a: /id, raw-ingest.b: /id}, clean: clean.all}"
		added    = "topics: {ids: {raw-ingest.a: /id, raw-ingest.b: /id, raw-ingest.c: /id}, clean: clean.all}"
	)
	l := ledgerOf(t, apart)
	l.positions = []ledger.PartitionState{goneTo("raw-ingest.a", "clean.a"), goneTo("raw-ingest.b", "clean.b")}
	l.mustActivate(t, together)
	require.True(t, l.isActivatedBy(t, added))
	require.True(t, l.process(t, added).filters(t))

	l.positions = []ledger.PartitionState{goneTo("raw-ingest.a", "clean.all"), goneTo("raw-ingest.b", "clean.all")}
	require.False(t, l.process(t, apart).filters(t), "an outdated file must not part them again")
}
