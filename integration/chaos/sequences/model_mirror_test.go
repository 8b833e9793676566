package main

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

const mirrorTopic = "mirror"

// deliverThree gives partition 0 three deliveries, and returns the model and their records.
func deliverThree(t *testing.T) (*model, []*record) {
	t.Helper()
	m := newModel()
	for number := range 3 {
		r, err := filtered(m, number, 0, statusNew, nil)
		require.NoError(t, err)
		r.out.at.offset = r.at.offset
	}
	m.started(map[partition]string{{raw, 0}: "raw/0"})
	return m, slices.Clone(m.records)
}

// mirrorAllBut fails over to a mirror that has every raw record, and every output but that of one.
func mirrorAllBut(m *model, missing *record) (copies []*record) {
	moved := map[address]address{}
	for _, r := range m.records {
		moved[r.at] = address{partition{mirrorTopic, 0}, r.at.offset}
		if r != missing {
			moved[r.out.at] = r.out.at
		}
	}
	return m.failOver(map[partition]string{{raw, 0}: "raw/0"}, moved)
}

func judgeCopy(m *model, c *record, status string) error {
	o := &output{of: c, role: clean, status: status}
	if status == statusSeen {
		o.role = duplicates
		o.firstID = c.original.out.id
	}
	err := m.judge([]*output{o})
	m.unexplained = nil
	return err
}

func TestADeliveryIsJudgedAgainOnlyIfTheOperatorAgrees(t *testing.T) {
	t.Parallel()
	m, _ := deliverThree(t)
	copies := mirrorAllBut(m, nil)

	for _, flag := range []string{askRecover, askAcceptGap, askAssume, askJudgeAgain} {
		require.False(t, m.mayAsk(flag), flag)
	}
	requireViolation(t, "judged again", judgeCopy(m, copies[1], statusSeen))

	m.answer(askJudgeAgain, "", false)
	requireViolation(t, "doubled", judgeCopy(m, copies[1], statusNew))
	require.NoError(t, judgeCopy(m, copies[1], statusSeen))
	requireViolation(t, "second output", judgeCopy(m, copies[0], statusSeen)) // it was passed
}

func TestAMissingDeliveryComesAgainUnlessItIsAssumedCommitted(t *testing.T) {
	t.Parallel()
	m, sent := deliverThree(t)
	copies := mirrorAllBut(m, sent[1])
	require.True(t, m.mayAsk(askAssume))
	require.True(t, m.mayAsk(askJudgeAgain))
	m.answer(askJudgeAgain, "", false)

	requireViolation(t, "lost in the failover", judgeCopy(m, copies[2], statusSeen))
	requireViolation(t, "withheld", judgeCopy(m, copies[1], statusSeen))

	require.Equal(t, "--assume=committed", m.answer(askAssume, raw, true))
	requireViolation(t, "doubled", judgeCopy(m, copies[1], statusNew))
	require.NoError(t, judgeCopy(m, copies[2], statusSeen))
}
