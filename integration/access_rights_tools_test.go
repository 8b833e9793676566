//go:build tools

package integration

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/acl"
	"dedupledger/internal/dev/devservices"
)

// TestRepairLinesAreEnough: from no right at all, the lines that the program
// itself prints lead to a filter that runs.
func TestRepairLinesAreEnough(t *testing.T) {
	t.Parallel()
	b := restrictedBundle(t, setup{Partitions: 2})
	b.produce(t, b.everywhere("a", 5)...)
	f := b.launch(t, 0)
	f.awaitReason(t, "no raw topic yet")
	_, said, err := f.get(t.Context(), "/readyz")
	require.NoError(t, err)
	require.Contains(t, said, "if it exists but is hidden, grant: ")
	t.Log(strings.TrimSpace(said))
	b.apply(t, said)
	code, log := f.ends(t)
	require.Equal(t, 1, code)
	last := log[strings.LastIndex(log, "lacks"):]
	t.Log(strings.TrimSpace(last))
	b.apply(t, last)
	f = b.start(t, 0)
	b.check(t)
	f.term(t)
	b.checkStopped(t)
}

// TestEachRightMissingAtTheStart: without any single right of the table the start
// ends with the sentence and the line that grants it, and consumes nothing; with
// all of them it runs. So the table is the least.
func TestEachRightMissingAtTheStart(t *testing.T) {
	t.Parallel()
	b := restrictedBundle(t, setup{Partitions: 1})
	rights := b.namedRights()
	b.allow(t, devservices.UserFilter, rights...)
	b.produce(t, orders("acme:edifact", 0, 5)...)
	for _, r := range rights {
		b.revoke(t, r)
		if b.isRaw(r) { // seen, and not read
			b.allow(t, devservices.UserFilter, acl.Entry{Resource: acl.Topic, Name: r.Name, Operation: acl.Describe})
		}
		line := acl.Principal{Name: "User:filter", Bootstrap: b.entry()}.Commands(acl.List{r})[0]
		var said string
		until(t, "the start says "+r.String(), func(context.Context) (bool, error) { // brokers learn of it a moment later
			run := b.try(t, []string{"DEDUP_HTTP_LISTEN=127.0.0.1:0", "DEDUP_LOG_LEVEL=error"}, "run")
			said = run.stderr
			return run.code == 1 && strings.Contains(said, "Kafka principal User:filter lacks "+r.String()+"; grant: "+line), nil
		})
		t.Log(strings.TrimSpace(said))
		require.Equal(t, 1, strings.Count(said, "\n"), "one sentence")
		b.allow(t, devservices.UserFilter, r)
	}
	require.Empty(t, b.statuses(t), "nothing is consumed meanwhile")
	f := b.start(t, 0)
	b.check(t)
	f.term(t)
	b.checkStopped(t)
}

// TestRightTakenAwayAndGranted: a right is taken away while the filter runs
// and given back. What needs it waits, uncommitted and not seen, readiness is red
// with the sentence; what does not goes on; nothing is lost or doubled, and the
// process is the same.
func TestRightTakenAwayAndGranted(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		right func(*bundle) acl.Entry
		// waits are the raw partitions, as topic index and number, that cannot go on.
		waits func(topic int, partition int32) bool
		held  bool // these, by the reason rights
	}{
		"WRITE on duplicates": {
			right: func(b *bundle) acl.Entry { return acl.Output(acl.Named(b.duplicates))[1] },
			waits: func(topic int, partition int32) bool { return topic == 0 && partition == 0 }, held: true,
		},
		"WRITE on clean": {
			right: func(b *bundle) acl.Entry { return acl.Output(acl.Named(b.clean[0]))[1] },
			waits: func(topic int, _ int32) bool { return topic == 0 }, held: true,
		},
		"WRITE on dead-letter": {
			right: func(b *bundle) acl.Entry { return acl.Output(acl.Named(b.deadLetter))[1] },
			waits: func(topic int, partition int32) bool { return topic == 1 && partition == 1 }, held: true,
		},
		"WRITE on the transactional id": {
			right: func(b *bundle) acl.Entry { return acl.Member(b.group)[1] },
			waits: func(int, int32) bool { return true },
		},
		"READ on the group": {
			right: func(b *bundle) acl.Entry { return acl.Member(b.group)[0] },
			waits: func(int, int32) bool { return true },
		},
		"READ on one raw topic": {
			right: func(b *bundle) acl.Entry { return acl.Raw(acl.Named(b.raw[0]))[0] },
			waits: func(topic int, _ int32) bool { return topic == 0 },
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := restrictedBundle(t, setup{Topics: []string{"as2", "as4"}, Partitions: 2})
			b.allow(t, devservices.UserFilter, b.namedRights()...)
			f := b.start(t, 0)
			b.produce(t, b.withDuplicates("before")...)
			b.awaitOutputs(t)
			right := c.right(b)
			b.revoke(t, right)
			f.awaitReason(t, "lacks "+right.String())
			f.awaitMetric(t, "dedup_missing_rights", nil, func(v float64) bool { return v == 1 })

			already := len(b.books())
			b.produce(t, b.withDuplicates("during")...)
			var waiting []place
			k := b.track(t)
			for _, s := range b.books()[already:] {
				if c.waits(s.Topic, s.Place.Partition) {
					waiting = append(waiting, s.Place)
				} else {
					k.awaitPlace(t, s.Place)
				}
			}
			for topic, raw := range b.raw {
				for p := range int32(b.partitions) {
					if c.held && c.waits(topic, p) {
						f.awaitHeld(t, fmt.Sprintf("%s/%d", raw, p), "rights")
					}
				}
			}
			b.nothingCameOf(t, waiting)
			_, said, err := f.get(t.Context(), "/readyz")
			require.NoError(t, err)
			t.Log(strings.TrimSpace(said))

			b.allow(t, devservices.UserFilter, right)
			f.awaitReady(t)
			b.produce(t, b.withDuplicates("after")...)
			b.check(t)
			f.awaitMetric(t, "dedup_missing_rights", nil, func(v float64) bool { return v == 0 })
			f.awaitLog(t, "all required Kafka ACLs are granted again")
			f.term(t)
			b.checkStopped(t)
		})
	}
}
