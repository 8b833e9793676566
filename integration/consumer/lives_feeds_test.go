package consumer

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/dev/devservices"
)

// The outcomes of a feed's file, as its status and reason.
const (
	firstCopy  = "NEW "
	counted    = "NEW feed.counts"
	retried    = "SEEN "
	repeated   = "SEEN feed.repeats"
	asksEqual  = "DRIFT drift.equal_file"
	asksEmpty  = "INVALID empty_payload"
	comesAgain = "DRIFT correction"
)

// pause is the longest between two copies of a loop.
const pause = 6 * time.Hour

// shop is a sender with one feed. It is a model of what its clerk and its consumer expect.
type shop struct {
	tenant, name string
	empty        bool // its files are
	random       *rand.Rand
	known        map[string]bool // the contents that its tenant has had

	files    []*upload
	feed     string
	answer   string
	decided  int64   // by that answer
	rejected *upload // and not uploaded again

	clock     time.Time
	arrived   map[string]time.Time // by contents: the last upload that was no retry
	own       map[string]string    // by contents: its answer
	withdrawn bool                 // one of those was replaced, and the wide answer counts its files since
}

// upload is one transmission.
type upload struct {
	contents, id string
	outcome      string
	output       map[string]string
	open         bool
	afterPause   bool // so it may be a new order
}

// draw returns the next record, which may be a retry, and its outcome.
func (s *shop) draw() (*upload, *kgo.Record) {
	u := &upload{id: fmt.Sprint(s.name, len(s.files))}
	s.clock = s.clock.Add(time.Minute)
	if s.random.IntN(6) == 0 && time.Since(s.clock) > 2*pause {
		s.clock = s.clock.Add(pause)
	}

	switch {
	case s.empty:
		u.outcome = s.byAnswer("", asksEmpty, true)
	case len(s.files) > 0 && s.random.IntN(4) == 0:
		earlier := s.files[s.random.IntN(len(s.files))]
		u = &upload{contents: earlier.contents, id: earlier.id, outcome: retried}
		if s.rejected != nil && s.rejected.id == u.id {
			u.outcome, s.rejected = comesAgain, nil
		}
	default:
		u.contents = fmt.Sprintf("item;stock\nA1;%d\n", s.random.IntN(3))
		u.outcome = s.outcomeOf(u.contents)
	}

	u.open = u.outcome == asksEqual || u.outcome == asksEmpty
	u.afterPause = s.clock.Sub(s.arrived[u.contents]) > pause
	s.files = append(s.files, u)
	if u.outcome != retried {
		s.arrived[u.contents] = s.clock
	}

	rec := fileRecord(s.tenant, s.name, u.id, u.contents)
	rec.Timestamp = s.clock
	return u, rec
}

func (s *shop) outcomeOf(contents string) string {
	if s.rejected != nil && s.rejected.contents == contents {
		s.rejected = nil
		return comesAgain
	}
	if !s.known[contents] {
		s.known[contents] = true
		return firstCopy
	}
	return s.byAnswer(contents, asksEqual, slices.ContainsFunc(s.files, func(u *upload) bool { return u.contents == contents }))
}

func (s *shop) byAnswer(contents, asks string, equalsOwn bool) string {
	switch own := s.own[contents]; {
	case own == client.AnswerCounts:
		return counted
	case own == client.AnswerRepeats && s.clock.Sub(s.arrived[contents]) <= pause:
		return repeated
	case own == client.AnswerRepeats && s.answer == own: // the list of answers counts it for the content's
		return repeated
	case s.answer == client.AnswerCounts:
		s.decided++
		return counted
	case s.answer == client.AnswerRepeats && equalsOwn:
		s.decided++
		return repeated
	}
	return asks
}

// last returns the newest file with one of the outcomes, or nil.
func (s *shop) last(outcomes ...string) *upload {
	for _, u := range slices.Backward(s.files) {
		if slices.Contains(outcomes, u.outcome) {
			return u
		}
	}
	return nil
}

// Shops upload the same few lists, while a clerk answers, changes answers and releases, and the consumer rejects.
func TestAnswersHoldThroughKillsAndRestores(t *testing.T) {
	t.Parallel()
	h := newFeedHub(t)
	var shops []*shop
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		random, known := rand.New(rand.NewPCG(seed, 9)), map[string]bool{}
		for _, name := range []string{"north", "south", "trigger"} {
			shops = append(shops, &shop{
				tenant: fmt.Sprint("t", seed), name: name, empty: name == "trigger", random: random, known: known,
				clock: time.Now().Add(-20 * pause), arrived: map[string]time.Time{}, own: map[string]string{},
			})
		}
	}

	var backup *devservices.Database
	for round := range 6 {
		h.uploadRound(shops, round%3 == 1)
		h.checkAnswers(shops, round < 4)
		h.clerkRound(shops)

		if round == 0 || round == 3 {
			require.NoError(t, h.filter.Terminate(t.Context()))
			if backup == nil {
				backup = h.copyOf(h.db, h.db.Name+"_backup")
			} else {
				h.restore(backup)
			}
			h.run()
		}
	}
}

func (h *feedHub) uploadRound(shops []*shop, kill bool) {
	var uploads []*upload
	var records []*kgo.Record
	for range 6 {
		for _, s := range shops {
			u, rec := s.draw()
			uploads, records = append(uploads, u), append(records, rec)
		}
	}
	h.produceRecords(records...)

	outputs := h.next(1)
	if kill {
		require.NoError(h.t, h.filter.Kill())
		h.run()
	}
	for _, out := range append(outputs, h.next(len(records)-1)...) {
		u := uploads[h.sourceOf(out).Offset-records[0].Offset]
		require.Nil(h.t, u.output, "a second output")
		u.output = headersOf(out)
		require.Equal(h.t, u.outcome, outcomeOf(u.output), "%s %s %q", out.Key, u.id, u.contents)
		require.Equal(h.t, slices.Contains([]string{firstCopy, counted, comesAgain}, u.outcome), out.Topic == h.id.Clean("edi"))
	}
}

// checkAnswers compares the list of answers. A recovered event has the time of its recovery, so after a restore
// an answer also counts what an earlier one has held.
func (h *feedHub) checkAnswers(shops []*shop, exact bool) {
	for _, s := range shops {
		if s.feed == "" {
			continue
		}
		feed, err := h.api.Feed(h.t.Context(), s.feed)
		require.NoError(h.t, err)
		require.Len(h.t, feed.ContentAnswers, len(s.own))
		require.Equal(h.t, s.answer != "", feed.Answer != nil)
		if feed.Answer == nil {
			continue
		}

		require.Equal(h.t, []string{s.answer, s.name}, []string{feed.Answer.Answer, feed.Answer.Sender})
		decided := feed.Answer.Decided
		for _, own := range feed.ContentAnswers {
			decided += own.Decided
		}
		require.GreaterOrEqual(h.t, decided, s.decided)
		require.True(h.t, !exact || s.withdrawn || feed.Answer.Decided == s.decided, "%d decided, want %d", feed.Answer.Decided, s.decided)
	}
}

func (h *feedHub) clerkRound(shops []*shop) {
	var released []string
	for _, s := range shops {
		asked, delivered := s.last(asksEqual, asksEmpty), s.last(firstCopy, counted)
		switch choice := s.random.IntN(9); {
		case asked == nil:
		case choice < 3:
			h.answerFor(s, asked, []string{client.AnswerCounts, client.AnswerRepeats}[s.random.IntN(2)])
		case choice > 5 && !s.empty:
			answer := client.AnswerRepeats
			if choice == 6 {
				answer = client.AnswerCounts
			}
			h.answerForContent(s, asked, answer)
		case choice == 3 && (s.answer != "" || len(s.own) > 0):
			h.forgetAnswers(s)
		case asked.open && !s.empty:
			asked.open = false
			released = append(released, asked.output["dedup-origin"])
		}

		if delivered != nil && s.rejected == nil && !s.empty && s.random.IntN(3) == 0 && !h.reject(delivered.output).Repeated {
			s.rejected = delivered
		}
	}

	for some := range slices.Chunk(released, 50) {
		h.command(append([]string{"release", "--reason", "checked", "--server", h.filter.URL}, some...)...)
		for _, out := range h.next(len(some)) {
			require.Contains(h.t, some, headersOf(out)["dedup-origin"])
		}
	}
}

func (h *feedHub) forgetAnswers(s *shop) {
	_, err := h.api.ForgetAnswer(h.t.Context(), &client.ForgetRequest{Feed: s.feed, Reason: "unsure"})
	require.NoError(h.t, err)
	s.answer = ""
	clear(s.own)
}

// forgetOpposite is what a clerk must do before giving a closed item the opposite answer.
func (h *feedHub) forgetOpposite(s *shop, asked *upload, answer string) {
	opposes := func(given string) bool { return given != "" && given != answer }
	if !asked.open && (opposes(s.answer) || opposes(s.own[asked.contents])) {
		h.forgetAnswers(s)
	}
}

func (h *feedHub) answerFor(s *shop, asked *upload, answer string) {
	h.forgetOpposite(s, asked, answer)
	done := h.answer(asked.output, answer)
	require.Equal(h.t, s.answer, done.Before)
	if answer != s.answer {
		s.decided = 0
	}
	s.feed, s.answer = done.Feed, answer
	asked.open = asked.open && answer == client.AnswerCounts
}

func (h *feedHub) answerForContent(s *shop, asked *upload, answer string) {
	place := asked.output["dedup-origin"]
	if holdsAgain := answer == client.AnswerRepeats && s.own[asked.contents] == answer; holdsAgain && asked.open {
		h.refusesToHoldAgain(place)
		return
	}

	h.forgetOpposite(s, asked, answer)
	done := h.answerContent(place, answer)
	require.Equal(h.t, s.own[asked.contents], done.Before)
	s.withdrawn = s.withdrawn || done.Before != ""
	s.feed, s.own[asked.contents] = done.Feed, answer
	asked.open = asked.open && (answer == client.AnswerCounts || asked.afterPause)
}
