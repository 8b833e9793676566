//go:build tools && releases

package integration

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/released"
)

func TestUpgradeToKeyVersion4UnderLoad(t *testing.T) {
	t.Parallel()
	b := newReleasedBundle(t, released.V040, setup{Partitions: 1, Flows: `- {match: "acme:edi", aliases: [document]}`})
	control := 0
	next := func(kind, bgm string, quantity int) message {
		control++
		return documentIn(control, kind, bgm, quantity)
	}
	// Each call puts the same documents into new envelopes. All get another alias in version 4.
	const perRound = 40
	round := func(n int) (all []message) {
		for i := range perRound / 4 {
			number := fmt.Sprintf("+N%d.%d+", n, i)
			all = append(all, next("INVOIC", "380"+number+"9", 1), next("ORDERS", "220"+number+"9", 1),
				next("DESADV", "351"+number+"5", 1), next("RECADV", "632"+number+"9", 1))
		}
		return all
	}
	old := b.startReleased(t, released.V040, 0)
	b.verdictsOf(t, round(0)...)
	old.term(t)
	o := operate(t, b, true)
	o.f = o.start(t, 0, patient)
	require.Contains(t, o.try(t, nil, "doctor").stdout, "the ledger uses key version 3")

	rounds, before := 1, ask[string](t, b, "select fingerprint from dedup_meta")
	o.launchAction(t, "config", "activate")
	for after := 0; after < 5; rounds++ {
		require.Less(t, rounds, 2000, "no activation")
		o.produce(t, append(round(rounds), round(rounds-1)...)...)
		o.awaitSQL(t, fmt.Sprintf("select max(d_offset) >= %d from dedup_position", control-4*perRound))
		if ask[string](t, b, "select fingerprint from dedup_meta") != before {
			after++
		}
	}
	for n := range rounds {
		o.produce(t, round(n)...)
	}
	o.awaitDrained(t)
	require.Equal(t, rounds*perRound, len(o.committed(t, o.clean[0]))) //nolint:testifylint // Len would print all
	require.Empty(t, o.openItems(t))
	t.Logf("%d documents in %d records", rounds*perRound, control)

	t.Log("further versions meet the rows of version 3")
	at := o.feed(t, next("INVOIC", "380+N0.0+9", 2), next("ORDCHG", "230+N0.0+1", 0), next("ORDCHG", "230+N0.0+1", 0), next("ORDERS", "220+N0.0+9", 1))
	require.ElementsMatch(t, []string{at[0].String(), at[3].String()}, o.openItems(t))
	o.resent(t, "release", at[0].String())
	o.resent(t, "release", at[3].String())
	o.feed(t, next("INVOIC", "380+N0.0+9", 2), next("ORDERS", "220+N0.0+9", 1), next("ORDERS", "220+N0.0+5", 7))
	require.Equal(t, []int{1, 0, 1, 1}, firstVersions(o.committed(t, o.clean[0]))[rounds*perRound:])
	require.Empty(t, o.openItems(t))

	t.Log("under a control number of version 3, only another number is another document")
	o.feed(t, documentIn(5, "INVOIC", "380+OTHER+9", 1), documentIn(5, "INVOIC", "384+N0.1+9", 2))
	require.Equal(t, []string{"drift.other_document", "hash.body/1"},
		ask[[]string](t, b, "select array_agg(reason::text order by origin_offset) from dedup_sighting where state = 'open'"))
}
