package cold_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/review"
	"dedupledger/internal/core/state"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

const loopFeed = "00000000000000aa"

// uploadLoop registers n equal files of one feed from an offset on, each under a new transport ID.
func (s *session) uploadLoop(from, n int) (all []rec) {
	for i := from; i < from+n; i++ {
		all = append(all, rec{
			offset: int64(i), key: docalias.FilePrefix + "aa", payload: "order", mode: "file/1", canon: "order",
			doc: ledger.Document{Kind: docalias.UnknownFile, Envelope: fmt.Sprint("transfer:", i), Sender: "north", Feed: loopFeed},
		})
	}
	for some := range slices.Chunk(all, 100) {
		s.register(some...)
	}
	return all
}

func (b *bundle) answer(answer string) { b.answerFor("", answer) }

func (b *bundle) answerFor(contents, answer string) {
	a := &review.Answer{Feed: loopFeed, Scope: "t1:as2", Contents: contents, Answer: answer, Actor: "clerk", Reason: "asked"}
	require.NoError(b, cold.FeedStore{Ledger: b.l}.Answer(b.Context(), a, ""))
}

// The indexes grow by a level, so the pages grow a little faster than the copies.
const tenTimesLinear = 15

// liveRowsRead counts the rows of all tables. Pages would include dead versions, which stay for as long as any
// other database on the server has an older transaction.
func (b *bundle) liveRowsRead(do func()) int {
	b.Helper()
	read := func() int {
		n, err := strconv.Atoi(b.one(`select sum(seq_tup_read + coalesce(idx_tup_fetch, 0)) from pg_stat_user_tables`))
		require.NoError(b, err)
		return n
	}
	var before int
	b.rowsRead(func() {
		before = read()
		do()
	})
	return read() - before
}

func TestReleasingEqualFilesReadsLinearlyManyRows(t *testing.T) {
	t.Parallel()
	rows := func(copies int) int {
		b := setup(t)
		b.withoutAutovacuum()
		s := b.session(1, 0)
		var releases []*state.Resend
		for _, x := range s.uploadLoop(0, 1+copies)[1:] {
			r := s.releaseOf(x, "")
			r.EqualFile = true
			r.DescribeFile(s.registration(x))
			releases = append(releases, r)
		}

		b.exec(`analyze`) // while no release is stored, which invites the worst plans
		read := b.liveRowsRead(func() {
			for _, r := range releases {
				_, err := cold.ActionStore{Ledger: b.l}.Held(t.Context(), r, state.StepLook)
				require.NoError(t, err)
				require.Empty(t, b.claim(r))
				require.True(t, r.TakeOwnWindow())
				r.SentAt = r.RegisteredAt
				b.receive(r)
			}
		})
		require.Equal(t, fmt.Sprint(1+copies), b.one(`select count(distinct key) from dedup_ledger`))
		return read
	}

	few, many := rows(30), rows(300)
	t.Logf("%d rows for 30 copies, and %d for 300", few, many)
	require.Less(t, many, tenTimesLinear*few)
}

func TestALoopIsOneRowAndReadsLinearlyManyPages(t *testing.T) {
	t.Parallel()
	const holdCopies = "hold the copies"
	for _, answer := range []string{review.NoAnswer, client.AnswerCounts, client.AnswerRepeats, holdCopies} {
		b := setup(t)
		b.withoutAutovacuum()
		s := b.session(1, 0)
		s.uploadLoop(0, 301)
		if answer == holdCopies {
			b.answerFor(b.one(`select encode(canonical_sha256, 'hex') from dedup_ledger`), client.AnswerRepeats)
		} else {
			b.answer(answer)
		}
		few := b.blocksRead(func() { s.uploadLoop(301, 200) })

		b.exec(`insert into dedup_decision (id, kind, doc)
			select gen_random_uuid(), kind, doc || jsonb_build_object('key', concat(doc->>'key', n)) from dedup_decision, generate_series(1, 10000) n`)
		many := b.blocksRead(func() { s.uploadLoop(501, 2000) })
		t.Logf("%s: %d pages for 200 copies, and %d for 2,000 among 10,000 answers", answer, few, many)
		require.Less(t, many, tenTimesLinear*few, answer)

		rows, err := cold.FeedStore{Ledger: b.l}.Waiting(t.Context(), &review.ItemsQuery{Tenants: tenants{"t1"}})
		require.NoError(t, err)
		require.Len(t, rows.Items, 1)
		require.EqualValues(t, map[bool]int{true: 2500, false: 300}[answer == review.NoAnswer], rows.Copies[loopFeed])
	}
}

func TestTheMonitorSeesWhatAWideAnswerDelivers(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	s.uploadLoop(0, 1)
	b.answer(client.AnswerCounts)
	s.uploadLoop(1, 25)

	loops := func() []ledger.Looping {
		now := time.Now().Add(time.Minute)
		resent, err := b.l.Resent(t.Context(), now, 20, nil)
		require.NoError(t, err)
		found, _ := ledger.JudgeLoops(now, 20, nil, resent)
		return found
	}
	found := loops()
	require.Len(t, found, 1)
	require.Equal(t, []any{"north", int64(25)}, []any{found[0].Sender, found[0].Duplicates})

	for tenant, want := range map[string]int{"t1": 1, "t2": 0} {
		listed, err := b.l.Loops(t.Context(), &ledger.LoopsQuery{Tenants: tenants{tenant}, MinDuplicates: 20})
		require.NoError(t, err)
		require.Len(t, listed.Items, want)
	}

	b.answerFor(strings.TrimPrefix(found[0].Key, docalias.FilePrefix), client.AnswerCounts)
	require.Empty(t, loops(), "a person wants each copy of this file")
}

func TestAFeedIsHiddenFromOtherTenants(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.session(1, 0).uploadLoop(0, 2)
	b.answer(client.AnswerCounts)

	store := cold.FeedStore{Ledger: b.l}
	for tenant, want := range map[string]int{"t1": 1, "t2": 0} {
		answers, err := store.Answers(t.Context(), &review.AnswersQuery{Tenants: tenants{tenant}, Feed: loopFeed})
		require.NoError(t, err)
		files, err := store.Files(t.Context(), tenants{tenant}, loopFeed)
		require.NoError(t, err)
		rows, err := store.Waiting(t.Context(), &review.ItemsQuery{Tenants: tenants{tenant}, Feed: loopFeed})
		require.NoError(t, err)
		require.Equal(t, []int{want, want, want, want}, []int{len(answers.Items), len(files.Delivered), len(files.Others), len(rows.Items)})
	}
}
