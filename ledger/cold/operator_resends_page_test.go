package cold_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/state"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// queue asks for the release of each record, which its control number has led to the scope's first row.
func (s *session) queue(records []rec) (page []*state.Resend) {
	for _, r := range records {
		release := s.releaseOf(r, r.key)
		release.RowKey = r.key
		require.NoError(s.b, cold.ActionStore{Ledger: s.b.l}.Enqueue(s.b.Context(), []state.Resend{*release}))
		page = append(page, release)
	}
	return page
}

// answers asks about up to size releases at a time, until each has its answer.
func (b *bundle) answers(page []*state.Resend, step string, size int) (all []string, calls int) {
	for ; len(page) > 0; calls++ {
		held, err := cold.ActionStore{Ledger: b.l}.HeldPage(b.Context(), page[:min(size, len(page))], step)
		require.NoError(b, err)
		require.NotEmpty(b, held)
		for _, h := range held {
			answer := h.State + " " + cmp.Or(h.How, "goes")
			if !h.RegisteredAt.IsZero() {
				answer += " with a row"
			}
			if h.VersionOf != uuid.Nil {
				answer += " as a version"
			}
			all = append(all, answer)
		}
		page = page[len(held):]
	}
	return all, calls
}

func TestAPageThatChangesNothingIsAnsweredInOneCall(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	records := interchanges(ledger.DriftReview, 0, "1/A=1 1/A=2 1/A=3 1/A=4")
	s.run(records...)
	page := s.queue(records[1:])

	for _, step := range []string{state.StepLook, state.StepAsk, state.StepSend} {
		answers, calls := b.answers(page, step, len(page))
		require.Len(t, answers, len(page))
		require.Equal(t, 1, calls, step)
	}
}

func TestAReleaseSeesTheKeysThatAnEarlierOneOfItsPageRegisters(t *testing.T) {
	t.Parallel()
	for _, size := range []int{1, 2, 4} {
		t.Run(fmt.Sprint("pages of ", size), func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			s := b.session(1, 0)
			records := interchanges(ledger.DriftReview, 0, "1/A=1 1/A=2 1/B=1 1/B=2 1/C=1")
			s.run(records...)

			answers, _ := b.answers(s.queue(records[1:]), state.StepSend, size)
			require.Equal(t, []string{"open goes as a version", "open goes with a row", "open document", "open goes with a row"}, answers)
		})
	}
}

func TestAReleaseSeesTheItemThatAnEarlierOneOfItsPageCloses(t *testing.T) {
	t.Parallel()
	for _, size := range []int{1, 3} {
		t.Run(fmt.Sprint("pages of ", size), func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			s := b.session(1, 0)
			records := interchanges(ledger.DriftReview, 0, "1/A=1 1/A=2 1/A=3")
			s.run(records...)
			require.Empty(t, b.claim(s.releaseOf(records[1], "")))
			b.exec(`update dedup_resend set state = 'sent', doc = doc || jsonb_build_object('sentAt', now())`)

			second := s.releaseOf(records[1], "")
			answers, _ := b.answers([]*state.Resend{s.releaseOf(records[2], ""), second, second}, state.StepAsk, size)
			require.Equal(t, []string{"open goes", "open release", "released release"}, answers)
			require.Equal(t, "0/2", b.openItems())
		})
	}
}

// A dismissal of many items may hold one and wait for another.
func TestTheSenderWaitsForNoItemWhileItHoldsAnother(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	records := interchanges(ledger.DriftReview, 0, "1/A=1 1/A=2 1/A=3 1/A=4")
	s.run(records...)
	page := s.queue(records[1:])

	require.NoError(t, pgx.BeginFunc(t.Context(), b.admin, func(dismissal pgx.Tx) error {
		_, err := dismissal.Exec(t.Context(), `select from dedup_sighting where origin_offset = 3 for no key update`)
		require.NoError(t, err)

		held, err := cold.ActionStore{Ledger: b.l}.HeldPage(t.Context(), page, state.StepSend)
		require.Len(t, held, 2)
		return err
	}))
}

func TestEveryFieldOfARequestIsRead(t *testing.T) {
	t.Parallel()
	b := setup(t)
	id := uuid.New()
	at := time.Now()
	address := state.Address{Topic: "raw", Partition: 1, Offset: 2}
	request, err := json.Marshal(&state.Resend{
		ID: id, Kind: state.KindRelease, TenantFlow: "acme:orders", Scope: "acme:orders", Key: "a", Matched: "b", RowKey: "c",
		FirstSeenAt: at, ExpiresAt: at, SHA256: "01", Raw: address, RawTopicID: id, ExpectState: "open",
		Again: true, AsIs: true, EqualFile: true, Repeats: id, RegisteredAt: at, SentAt: at, To: address, ToTopicID: id,
		Document: &state.Document{
			Scope: "acme:orders", Flow: "orders", Keys: []string{"a"}, Seconds: 1, Mode: "body", Canonical: "02",
			Kind: "original", Envelope: "d", Elsewhere: []state.Row{{Scope: "acme:old", Key: "e"}}, Observed: []string{"as2"},
			Date: "2024-01-01", Sender: "f", Feed: "g", Name: "h", State: true, RecordTime: at,
		},
	})
	require.NoError(t, err)

	var names []string
	var fields map[string]any
	require.NoError(t, b.admin.QueryRow(t.Context(),
		`select array(select json_object_keys(r)), r
		 from to_json(dedup_as_request($1::jsonb || '{"compared": {"01": true}, "revised": true}')) r`, request).Scan(&names, &fields))

	steps := slices.Index(names, "nth") // they set the fields from there on
	require.Positive(t, steps)
	for _, name := range names[:steps] {
		require.NotZero(t, fields[name], name)
	}
	require.Equal(t, []any{map[string]any{"scope": "acme:old", "key": "e"}}, fields["elsewhere"])
}
