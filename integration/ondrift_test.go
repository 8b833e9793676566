package integration

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
)

const passRule = `- {match: "acme:pass", on_drift: pass}`

// passing returns one record of a key of acme:pass per payload.
func passing(key string, payloads ...string) []message {
	all := versions("acme:pass", key, payloads...)
	for i := range all {
		all[i].Want.Pass = true
	}
	return all
}

func TestCorrectionsWithReleaseAndReplay(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true, Flows: passRule + "\n" + `- {match: "acme:drop", on_drift: drop}`}), true)
	o.f = o.start(t, 0)
	tooLarge := passing("k", "d")
	tooLarge[0].Value, tooLarge[0].Want.Code = noise(2<<20), "output.rejected"
	o.setMaxMessageBytes(t, o.clean[0], 1<<20)
	at := o.feed(t, slices.Concat(passing("k", "a", "b", "b", "a", "c"), versions("acme:drop", "k", "x", "y"), tooLarge)...)
	require.Equal(t, "a b c x", o.cleanValues(t))
	require.Equal(t, []string{at[7].String()}, o.openItems(t))

	o.refused(t, "correction", "release", at[1].String())
	o.refused(t, "correction", "release", at[2].String())
	o.resent(t, "release", at[6].String())
	o.due("release", at[6])
	replay := actDone[client.Replay](t, o, "replay", "--topic", o.raw[0], "--offsets", "0:0-4", "--id", "r")
	require.EqualValues(t, 2, replay.Counts.Released)
	o.due("replay r", at[0], at[1], at[4])
	require.Equal(t, "a b c x y a b c", o.cleanValues(t))
	o.verify(t)
}

func TestCorrectionsUnderKill(t *testing.T) {
	t.Parallel()
	b, rng := newBundle(t, setup{Partitions: 2, Flows: passRule}), seeded(t)
	env := []string{"DEDUP_SIGHTINGS_KEEP_PER_KEY=3", "DEDUP_DUPLICATES_PAYLOAD_COPIES=3", "DEDUP_PROCESSOR_BATCH_RECORDS=100"}
	for round := range 2 {
		var messages []message
		for range 1500 {
			messages = append(messages, in(rng.IntN(2), passing(fmt.Sprint(rng.IntN(20)), fmt.Sprint(rng.IntN(15*(round+1))))...)...)
		}
		before := len(b.books())
		b.produce(t, messages...)
		f := b.launch(t, 0, env...)
		b.awaitSQL(t, `select coalesce(sum(count), 0) > $1 from dedup_hour`, before+100)
		f.kill(t)
	}
	b.start(t, 0, env...)
	b.check(t)
	require.Zero(t, ask[int](t, b, `select count(*) from dedup_sighting where state is not null`))
}
