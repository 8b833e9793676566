package integration

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const (
	ignoresNothing = "hash_ignore: []"
	ignoresTime    = "hash_ignore: [/sentAt]"
)

func ordersFlow(rules string) setup {
	return setup{Partitions: 1, NoTopics: true, Flows: `- {match: "acme:orders", ` + ignoresNothing + "}\n" + rules}
}

func addresses(places ...place) (all []string) {
	for _, p := range places {
		all = append(all, p.String())
	}
	return all
}

//suite:full
func TestItemsThatAnActivationLeavesOpen(t *testing.T) {
	t.Parallel()
	const events = `- {match: "acme:events", extractors: [json], json_pointers: [/door], hash_ignore: []}`
	o := operate(t, newBundle(t, ordersFlow(events)), true)
	o.saveNothing(t)
	o.f = o.start(t, 0)
	invoice := func(id, iban string, sentAt int) message {
		return keyed("acme:orders", id, fmt.Appendf(nil, `{"id":%q,"meta":{"iban":%q},"sentAt":%d}`, id, iban, sentAt))
	}
	event := func(id int) message {
		return message{Key: "acme:events", Value: fmt.Appendf(nil, `{"door":7,"event":%d}`, id)}
	}
	want := map[string]place{}

	old := o.feed(t, stampedOrder("expired", 1, 1), stampedOrder("in-outputs", 1, 1), stampedOrder("no-copy", 1, 1),
		stampedOrder("no-copy", 1, 2), stampedOrder("expired", 1, 2), stampedOrder("in-outputs", 1, 2))
	want["its copy has expired"] = old[3]
	want["its delivery has expired"] = old[4]

	at := o.feed(t, stampedOrder("back", 1, 1), stampedOrder("back", 2, 2))
	o.resent(t, "release", at[1].String())
	want["a change back"] = o.feed(t, stampedOrder("back", 1, 3), stampedOrder("back", 2, 4))[0]

	at = o.feed(t, stampedOrder("rejected", 1, 1), stampedOrder("rejected", 1, 2))
	actDone[json.RawMessage](t, o, "reject", at[0].String())
	want["its delivery was rejected"] = at[1]

	want["another account"] = o.feed(t, invoice("fraud", "DE89370400440532013000", 1), invoice("fraud", "GB82WEST12345698765432", 2))[1]
	o.feed(t, invoice("same", "DE89370400440532013000", 1), invoice("same", "DE89370400440532013000", 2))
	want["another message under the new key"] = o.feed(t, event(1), event(2))[1]

	o.expireRaw(t, int64(len(old)))
	o.deleteRecords(t, o.clean[0], 0, 1)
	o.deleteRecords(t, o.duplicates, 0, 1)

	o.edit(t, ignoresNothing, "hash_ignore: [/sentAt, /meta]")
	o.edit(t, "[/door], "+ignoresNothing, "[/event], hash_ignore: [/event]")
	o.activate(t, "--wrong-keys", "acme:events")

	open := o.awaitCompared(t)
	for why, p := range want {
		require.Contains(t, open, p.String(), why)
	}
	require.Len(t, open, len(want))

	back := want["a change back"]
	require.Empty(t, o.adviceOn(t, back).Settled)
	o.refused(t, "change back", "release", back.String())
	require.Contains(t, o.openItems(t), back.String(), "the refusal leaves it to a person")
	require.NotContains(t, o.activate(t, "--dry-run"), "open review item", "they are not read again")
}

// Only what a person has activated closes an item.
//
//suite:full
func TestAnEditByRestartClosesNoItem(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, ordersFlow(`- {match: "acme:other", window: 1d}`)), true)
	o.f = o.start(t, 0)

	before := o.feed(t, stampedOrder("before", 1, 1), stampedOrder("before", 1, 2))[1].String()
	o.feed(t, stampedOrder("after", 1, 1))
	o.edit(t, "window: 1d", "window: 2d")
	o.f.term(t)
	o.activate(t)

	// A start activates a rule for a flow without keys.
	const activations = `select array(select doc->>'actor' from dedup_decision where kind = 'config.activate' order by doc->>'at' desc)`
	earlier := ask[[]string](t, o.bundle, activations)
	o.edit(t, "flows:\n", "flows:\n"+`  - {match: "new:orders", extractors: [content]}`+"\n")
	o.start(t, 0).term(t)
	actors := ask[[]string](t, o.bundle, activations)
	require.Len(t, actors, len(earlier)+1)

	// It activates none if the file also has an edit.
	o.edit(t, "flows:\n", "flows:\n"+`  - {match: "newer:orders", extractors: [content]}`+"\n")
	o.edit(t, ignoresNothing, ignoresTime)
	o.f = o.start(t, 0)
	require.Equal(t, actors, ask[[]string](t, o.bundle, activations))
	require.Equal(t, []string{before}, o.openItems(t))
	o.f.term(t)

	// A filter of an older release did, under the same name as today's.
	o.command(t, []string{"DEDUP_ACTOR=" + actors[0]}, "config", "activate")
	o.f = o.start(t, 0)
	later := o.feed(t, stampedOrder("after", 1, 2))[0].String()
	o.awaitSQL(t, `select count(*) = 2 and bool_and(hash_rules = 'body/1') from dedup_comparison`)
	require.ElementsMatch(t, []string{before, later}, o.openItems(t))

	require.Contains(t, o.activate(t), " 2 open review item")
	require.Empty(t, o.awaitCompared(t))
}

//suite:full
func TestAMistakenIgnoreIsUndone(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, ordersFlow("")), true)
	o.f = o.start(t, 0)
	at := o.feed(t, stampedOrder("a", 1, 1), stampedOrder("a", 1, 2), stampedOrder("a", 2, 3), stampedOrder("a", 3, 4))[1:]
	o.edit(t, ignoresNothing, "hash_ignore: [/sentAt, /quantity]")
	o.activate(t)
	require.Empty(t, o.awaitCompared(t))

	listed := o.command(t, []string{"DEDUP_SERVER=" + o.f.url}, "actions", "--kind", "close", "--since", "1d", "--limit", "0")
	for _, p := range at {
		require.Contains(t, listed, p.String()+" ")
	}
	require.Len(t, o.committed(t, o.clean[0]), 1)

	o.refused(t, "--again", "release", at[1].String())
	o.resent(t, "release", at[1].String(), "--again")

	// Under the corrected rule, a release tells the changes from the retries.
	o.edit(t, ", /quantity]", "]")
	o.activate(t)
	until(t, "the filter to follow", func(context.Context) (bool, error) {
		return o.act(t, "release", at[2].String(), "--dry-run").code == 0, nil
	})
	o.refused(t, "--again", "release", at[0].String())
	o.resent(t, "release", at[2].String())
	require.Len(t, o.committed(t, o.clean[0]), 3)
}

//suite:full
func TestTheResendOfAWronglyClosedChangeGetsAnItem(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true, Flows: `- {match: "acme:orders", ` + ignoresTime + `}`}), true)
	o.f = o.start(t, 0)
	o.feed(t, stampedOrder("a", 1, 1), stampedOrder("a", 2, 2))
	o.edit(t, "/sentAt]", "/sentAt, /quantity]")
	o.activate(t)
	o.awaitSQL(t, `select not exists (select from dedup_comparison)`)

	o.edit(t, ", /quantity]", "]")
	o.activate(t)
	resend := o.feed(t, stampedOrder("a", 2, 3))
	require.Equal(t, addresses(resend...), o.openItems(t))
}

//suite:full
func TestComparisonsResumeAfterAKillAndARestore(t *testing.T) {
	t.Parallel()
	const retries = 600 // more than one page
	b, pg := bundleOnOwnPostgres(t, ordersFlow(""))
	o := operate(t, b, true)
	o.f = o.start(t, 0)
	var copies []message
	for i := range retries {
		copies = append(copies, stampedOrder(fmt.Sprint(i), 1, 1), stampedOrder(fmt.Sprint(i), 1, 2))
	}
	at := o.feed(t, slices.Concat(copies[:2], []message{stampedOrder("0", 2, 3)})...)
	backup := o.copyData(t, pg)
	o.resent(t, "release", at[2].String()) // which makes the first retry a change back
	o.feed(t, copies[2:]...)
	changed := o.feed(t, stampedOrder("1", 2, 3))[0]
	want := addresses(at[1], changed)
	o.awaitSQL(t, `select bool_and(w_offset > $1::bigint) from dedup_position`, changed.Offset)

	o.asOwner(t, `alter table dedup_action add constraint stalled check (place not like '%/1100')`)
	o.edit(t, ignoresNothing, ignoresTime)
	o.activate(t)
	o.f.awaitLog(t, "stalled")
	until(t, "the rest in the status", func(context.Context) (bool, error) { return strings.Contains(o.status(t), "rules: 101\n"), nil })

	// A release does not wait for the rest.
	o.resent(t, "release", o.feed(t, stampedOrder("2", 2, 3))[0].String())

	o.f.kill(t)
	o.asOwner(t, `alter table dedup_action drop constraint stalled`)
	o.f = o.start(t, 0)
	require.ElementsMatch(t, want, o.awaitCompared(t))
	require.EqualValues(t, retries-1, o.sumOf(t, `select count(*) from dedup_action where kind = 'close'`))

	o.f.kill(t)
	o.putBack(t, pg, backup)
	o.f = o.start(t, 0)
	o.awaitSQL(t, `select sum(count) = $1::bigint from dedup_hour`, len(o.books()))
	o.awaitSQL(t, `select count(*) = 2 from dedup_sighting where reason like 'hash.%' and state = 'released' and delivered_as is null`)
	require.ElementsMatch(t, append(want, place{Topic: o.raw[0], Offset: 6}.String()), o.awaitCompared(t),
		"the retry of order 2 is a change back by now")
}

//suite:full
func TestOneItemStandsForEqualChanges(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, ordersFlow("")), true)
	o.f = o.start(t, 0)
	invoice := func(total int, iban string) message {
		return keyed("acme:orders", "bank", fmt.Appendf(nil, `{"total":%d,"meta":{"iban":%q}}`, total, iban))
	}
	const own, foreign = "DE89370400440532013000", "GB82WEST12345698765432"

	a := o.feed(t, stampedOrder("a", 1, 1), stampedOrder("a", 2, 2), stampedOrder("a", 3, 3), stampedOrder("a", 2, 4), stampedOrder("a", 2, 5))
	bank := o.feed(t, invoice(1, own), invoice(2, own), invoice(2, foreign))
	back := o.feed(t, stampedOrder("back", 1, 1), stampedOrder("back", 2, 2), stampedOrder("back", 3, 3))
	o.resent(t, "release", back[2].String())
	afterRelease := o.feed(t, stampedOrder("back", 2, 4))[0]

	o.edit(t, ignoresNothing, "hash_ignore: [/sentAt, /meta]")
	o.activate(t)
	want := addresses(a[1], a[2], bank[1], bank[2], back[1], afterRelease)
	require.ElementsMatch(t, want, o.awaitCompared(t))
	require.Contains(t, o.command(t, []string{"DEDUP_SERVER=" + o.f.url}, "actions", "--kind", "close"), a[3].String()+" ")

	changed := o.feed(t, stampedOrder("a", 2, 6), stampedOrder("a", 4, 7))[1]
	require.ElementsMatch(t, append(want, changed.String()), o.openItems(t), "a retry opens no item, but a further change does")

	o.resent(t, "release", bank[1].String())
	require.Contains(t, o.openItems(t), bank[2].String(), "the release of an equal copy leaves another account open")
	o.resent(t, "release", a[1].String())
}
