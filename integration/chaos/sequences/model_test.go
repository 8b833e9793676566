package main

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// filtered adds a record on a partition and gives the model this verdict for it.
func filtered(m *model, number int, on int32, status string, first *record) (*record, error) {
	tag := len(m.records) + 1
	r := &record{tag: tag, message: message{"acme", keyed, number}, at: address{partition{raw, on}, int64(tag)}}
	o := &output{of: r, role: clean, status: status, id: fmt.Sprint("id-", tag)}
	if first != nil {
		o.role, o.id, o.firstID = duplicates, "", first.out.id
	}
	o.at.topic = o.role
	m.records = append(m.records, r)
	return r, judgeAlone(m, o)
}

// judgeAlone drops a wrong output, so that a test can go on.
func judgeAlone(m *model, o *output) error {
	err := m.judge([]*output{o})
	if m.unexplained = nil; o.of.out == nil {
		m.records = m.records[:len(m.records)-1]
	}
	return err
}

func requireViolation(t *testing.T, kind string, err error) {
	t.Helper()
	var v *violation
	require.ErrorAs(t, err, &v)
	require.Equal(t, kind, v.kind)
}

func TestOnlyAHoldKeepsTheKeysOfAnUndoneErasure(t *testing.T) {
	t.Parallel()
	for _, held := range []bool{false, true} {
		m := newModel()
		first, err := filtered(m, 1, 0, statusNew, nil)
		require.NoError(t, err)
		m.backUp()
		m.erase("acme")
		m.custody.held["acme"] = held
		m.restore()
		m.starting()

		_, err = filtered(m, 1, 0, statusSeen, first)
		if held {
			require.NoError(t, err)
		} else {
			requireViolation(t, "withheld", err)
		}
	}
}

func TestABlockedPartitionExcusesOnlyItsLostRecords(t *testing.T) {
	t.Parallel()
	m := newModel()
	accept := func(number int, on int32) error {
		_, err := filtered(m, number, on, statusNew, nil)
		return err
	}
	require.NoError(t, accept(1, 0))
	m.backUp()
	require.NoError(t, accept(2, 0))
	require.NoError(t, accept(3, 1))
	m.expire(clean)
	require.NoError(t, accept(4, 0))
	m.restore()
	m.starting()
	m.outputsGone(partition{raw, 0})

	requireViolation(t, "doubled", accept(1, 0)) // in the backup
	requireViolation(t, "doubled", accept(3, 0)) // of another partition
	requireViolation(t, "doubled", accept(4, 0)) // still in clean
	require.NoError(t, accept(2, 0))
	requireViolation(t, "doubled", accept(2, 0)) // the excuse holds once
}

func TestOnlyAnOperatorMayGiveUpADelivery(t *testing.T) {
	t.Parallel()
	for _, deleted := range [][]string{{raw}, {clean}, {raw, clean}} {
		m := newModel()
		m.backUp()
		_, err := filtered(m, 1, 0, statusNew, nil)
		require.NoError(t, err)
		m.restore()
		m.reset(false)
		for _, topic := range deleted {
			m.deleteTopic(topic)
		}
		m.starting()

		_, err = filtered(m, 1, 1, statusNew, nil)
		requireViolation(t, "doubled", err)

		m.retired(raw)
		_, err = filtered(m, 1, 1, statusNew, nil)
		require.Equal(t, slices.Contains(deleted, clean), err == nil, "deleted: %v", deleted)
	}
}

func TestModelFindsLossesAndFalseReports(t *testing.T) {
	t.Parallel()
	m := newModel()
	first, err := filtered(m, 1, 0, statusNew, nil)
	require.NoError(t, err)
	requireViolation(t, "second output", judgeAlone(m, first.out))
	requireViolation(t, "false gap", m.gap("no_output", first.at, first.at.offset+1))
	requireViolation(t, "not replayed", m.replay(raw, true, nil))
	require.NoError(t, m.replay(raw, false, nil))

	held, err := filtered(m, 1, 1, statusSeen, first)
	require.NoError(t, err)
	requireViolation(t, "not released", m.release(held, true, true, nil))
	sent := []*output{{of: held, role: clean, status: statusReleased, id: "released"}}
	requireViolation(t, "delivered twice", m.release(held, false, true, sent))
	require.NoError(t, m.release(held, true, true, sent))
	requireViolation(t, "released twice", m.release(held, false, true, sent))

	m.reopen(first.out)
	_, err = filtered(m, 1, 1, statusSeen, first)
	requireViolation(t, "withheld", err)
}

func TestOnlyThePresetKnowsAChangedCopyUnderReplacedRules(t *testing.T) {
	t.Parallel()
	for _, preset := range []bool{false, true} {
		m := newModel()
		m.preset = preset
		first := &record{message: message{"acme", strict, 1}, out: &output{status: statusNew}}
		m.entry(first.message, 0).live = first

		entries, invalid := m.entriesFor(&record{message: first.message, revision: 1})
		require.Equal(t, preset, len(entries) == 1)
		require.Equal(t, !preset, invalid)
	}
}

func TestAnIdenticalCopySharesAnItemThatADeliveryHasClosed(t *testing.T) {
	t.Parallel()
	for firstID, needsReview := range map[string]bool{"the same window": false, "a later window": true} {
		m := newModel()
		add := func(o *output) *record {
			o.of = &record{message: message{"acme", dated, 1}, revision: 1, out: o, judged: m.tick()}
			m.records = append(m.records, o.of)
			return o.of
		}
		add(&output{status: statusDrift, firstID: "the same window"})
		underAnotherKey := add(&output{status: statusNew})
		underAnotherKey.delivered = underAnotherKey.judged
		m.reopen(underAnotherKey.out)

		resend := add(&output{status: statusDrift, firstID: firstID})
		require.Equal(t, needsReview, m.needsReview(resend), firstID)
	}
}
