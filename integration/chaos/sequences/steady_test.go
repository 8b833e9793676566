package main

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestSeedsDrawEveryEvent(t *testing.T) {
	t.Parallel()
	drawn := map[string]bool{}
	for seed := range uint64(100) {
		q, err := parseSequence(events(), drawEvents(seed, steadySteps).String())
		require.NoError(t, err)
		require.Equal(t, drawEvents(seed, steadySteps).String(), q.String())
		for _, s := range q {
			drawn[s.operation.name], drawn[s.String()] = true, true
		}
	}
	for _, o := range events() {
		for _, variant := range append(o.variants, "") {
			require.Contains(t, drawn, step{operation: o, variant: variant}.String())
		}
	}
}

func TestConsumerFindsLostAndDoubledRecords(t *testing.T) {
	t.Parallel()
	var c consumer
	m := message{"acme", keyed, 1}
	inClean := func(tag, revision int) error {
		r := m.record(revision, tag)
		r.Topic, r.Headers = clean, append(r.Headers, kgo.RecordHeader{Key: "dedup-status", Value: []byte(statusNew)})
		return c.judge(r)
	}
	first, aborted, resend := c.expect(m, statusNew, clean), c.expect(m, statusAborted, ""), c.expect(m, statusSeen, duplicates)
	require.ErrorContains(t, c.complete(first), "missing")
	require.ErrorContains(t, inClean(first, 1), "altered")
	require.NoError(t, inClean(first, 0))
	require.NoError(t, c.complete(aborted))
	require.ErrorContains(t, inClean(first, 0), "doubled")
	require.ErrorContains(t, inClean(aborted, 0), "wrong verdict")
	require.ErrorContains(t, inClean(resend, 0), "wrong verdict")
	require.ErrorContains(t, inClean(resend+1, 0), "unknown output")
	c.expectReplay(first)
	require.ErrorContains(t, c.complete(first), "missing")
}
