package cold_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

func TestNewDriftPayloadPassesTheCap(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.l = b.open(cold.Config{KeepPerKey: 3})
	for _, size := range []int{1, 3, 10} {
		key := fmt.Sprint("k", size)
		s := b.session(1, int32(size))
		var records []rec
		for i, payload := range "aaaaabbacb" {
			records = append(records, rec{offset: int64(i), key: key, payload: string(payload)})
		}
		for chunk := range slices.Chunk(records, size) {
			s.run(chunk...)
		}
		s.run(records...) // redelivered
		require.Equal(t, "5 8", b.one(`select string_agg(origin_offset::text, ' ' order by origin_offset) from dedup_sighting where state = 'open' and key = '`+key+`'`))
	}

	s := b.session(1, 0)
	var flood []rec
	for i := range 1100 {
		flood = append(flood, rec{offset: int64(i), key: "shared", payload: fmt.Sprint(i)})
	}
	for chunk := range slices.Chunk(flood, ledger.MaxChunk) {
		s.run(chunk...)
	}
	require.Equal(t, "1099", b.one(`select count(*) from dedup_sighting where key = 'shared' and state = 'open'`))

	b.exec(`update dedup_sighting set state = 'dismissed' where key = 'shared'`)
	s.run(rec{offset: 1100, key: "shared", payload: "1"}, rec{offset: 1101, key: "shared", payload: "corrected"})
	require.Equal(t, "1101", b.one(`select string_agg(origin_offset::text, ' ') from dedup_sighting where key = 'shared' and state = 'open'`))
}

func TestIdenticalDriftsOpenOneItem(t *testing.T) {
	t.Parallel()
	b := setup(t)
	open := `select string_agg(origin_offset::text, ' ' order by origin_offset) from dedup_sighting where state = 'open'`
	s := b.session(1, 0)
	s.run(rec{offset: 0, key: "k", aliases: []string{"a"}, payload: "x"}, rec{offset: 1, key: "k", payload: "y"}, rec{offset: 2, key: "k", payload: "y"})
	s.run(rec{offset: 3, key: "other", aliases: []string{"a"}, payload: "y"}, rec{offset: 4, key: "k", payload: "z"})
	require.Equal(t, "1 4", b.one(open))

	b.exec(`update dedup_sighting set state = 'dismissed' where origin_offset = 1`)
	require.Equal(t, []string{"DRIFT"}, s.run(rec{offset: 5, key: "k", payload: "y"}))
	require.Equal(t, "4", b.one(open))

	// A record in a gap has no copy that could be released, so the next one takes its item.
	b.exec(`insert into dedup_gap (found_at, topic_id, partition, from_epoch, from_offset, to_epoch, to_offset, kind)
		select now(), origin_topic, 0, origin_epoch, 4, origin_epoch, 5, 'epoch' from dedup_sighting where origin_offset = 4`)
	s.run(rec{offset: 6, key: "k", payload: "z"})
	require.Equal(t, "6", b.one(open))
}

func TestReopenClosesAliases(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	s.run(rec{offset: 0, key: "p", aliases: []string{"a", "b"}, payload: "x"}, rec{offset: 1, key: "other", payload: "x"})
	r := &ledger.Reopening{Key: ledger.Key{Scope: "t1:as2", Key: "a"}, Actor: "ops", Reason: "INC-90"}
	_, err := b.l.Reopen(t.Context(), r)
	require.ErrorIs(t, err, ledger.ErrUncommitted)

	b.exec(`update dedup_position set w_epoch = d_epoch, w_offset = d_offset`)
	first, err := b.l.Reopen(t.Context(), r)
	require.NoError(t, err)
	require.Equal(t, "p", first.Rows[0].Key)
	require.Equal(t, "a b p", b.one(`select string_agg(key, ' ' order by key) from dedup_ledger where closed_by = 'reopened'`))
	again, err := b.l.Reopen(t.Context(), r)
	require.NoError(t, err)
	require.Equal(t, first, again)

	colleague := &ledger.Reopening{Key: r.Key, Actor: "other", Reason: "INC-91", DryRun: true}
	again, err = b.l.Reopen(t.Context(), colleague)
	require.NoError(t, err)
	require.Equal(t, first, again)
	colleague.DryRun = false
	again, err = b.l.Reopen(t.Context(), colleague)
	require.NoError(t, err)
	require.Equal(t, first.Rows, again.Rows)
	require.Equal(t, "INC-90 INC-91", b.one(`select string_agg(reason, ' ' order by id) from dedup_action`))

	require.Equal(t, []string{"NEW"}, s.run(rec{offset: 2, key: "p", aliases: []string{"a", "b"}, payload: "x"}))
	b.exec(`update dedup_position set w_epoch = d_epoch, w_offset = d_offset`)
	for _, retry := range []*ledger.Reopening{r, colleague} {
		_, err = b.l.Reopen(t.Context(), retry)
		require.ErrorIs(t, err, ledger.ErrReopenedBefore, retry.Reason)
	}
}

func TestNewDriftPayloadPassesTheCapInRecovery(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.l = b.open(cold.Config{KeepPerKey: 1})
	s, first := b.session(1, 0), ago(0)
	var outputs []ledger.RecoveredOutput
	for i, v := range []ledger.Verdict{ledger.New, ledger.Seen, ledger.Seen, ledger.Drift, ledger.Drift, ledger.Drift} {
		outputs = append(outputs, s.learned(v, rec{offset: int64(i), key: "k", payload: "aaabbc"[i : i+1]}, first))
	}
	s.learn(6, 1, outputs...)
	require.Equal(t, "1 3 5", b.one(`select string_agg(origin_offset::text, ' ' order by origin_offset) from dedup_event`))
}

func TestVerdictsOfARecordThatLostItsRow(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s, r := b.session(1, 0), rec{offset: 0, key: "k", payload: "a"}
	require.Equal(t, []string{"NEW"}, s.run(r))
	other := b.session(1, 1)
	other.learn(1, 1, other.learned(ledger.New, r, ago(0)))
	require.Contains(t, s.run(r)[0], "SEEN")
	b.exec(`update dedup_position set w_epoch = d_epoch, w_offset = d_offset`)

	r.key = "changed-rules"
	v, err := cold.ActionStore{Ledger: b.l}.Verdicts(t.Context(), []ledger.Registration{s.registration(r), other.registration(r)}, ago(0))
	require.NoError(t, err)
	require.Equal(t, []ledger.Verdict{ledger.Seen, ledger.New}, []ledger.Verdict{v[0].Verdict, v[1].Verdict})
}
