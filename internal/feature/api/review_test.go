package api

import (
	"context"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/core/review"
	"dedupledger/ledger"
)

// fakeReviews has no items, and keeps the last dismissal.
type fakeReviews struct {
	Reviews
	dismissal *review.Dismissal
}

func (*fakeReviews) Now(context.Context) (time.Time, error) { return time.Time{}, nil }

func (*fakeReviews) Revisions(context.Context, []ledger.RecordEvent) ([]int64, error) {
	return nil, nil
}

func (*fakeReviews) Items(context.Context, *review.ItemsQuery) (*ledger.RecordEvents, error) {
	return &ledger.RecordEvents{}, nil
}

func (*fakeReviews) Counts(context.Context, *review.Filter, bool) (*review.Counts, error) {
	return &review.Counts{}, nil
}

func (f *fakeReviews) Dismiss(_ context.Context, d *review.Dismissal) (*review.Dismissed, error) {
	f.dismissal = d
	return &review.Dismissed{}, nil
}

func (*fakeReviews) Partners(context.Context, *review.PartnersQuery) (*review.Partners, error) {
	return &review.Partners{}, nil
}

func (*fakeReviews) Names(context.Context, ledger.Tenants) (*review.Names, error) {
	return &review.Names{}, nil
}

// A filter that the server ignored would dismiss more than was asked.
func TestDismissMatchingRefusesWhatItCannotApply(t *testing.T) {
	t.Parallel()
	reviews := &fakeReviews{}
	b := setup(t, func(c *Config) { c.Console.Reviews = reviews })
	const rest = `"until":"2026-11-29T14:02:11Z","reason":"x"}`
	for _, body := range []string{
		`{"reason":"x"}`, `{"until":"soon","reason":"x"}`, `{"until":"2026-11-29T14:02:11Z"}`, `{"status":"SEEN",` + rest, `{"status":"drift",` + rest,
		`{"dryRun":true,` + rest, `{"sender":"a",` + rest, `{"partner":7,` + rest, `{"partner":"a\u0000",` + rest, `[]`,
	} {
		require.Contains(t, []int{http.StatusBadRequest, http.StatusUnprocessableEntity}, b.send(t, "POST", "/v1/review/dismiss", "all", body).status, body)
	}
	require.Equal(t, http.StatusUnprocessableEntity, b.send(t, "POST", "/v1/review/dismiss", "all", `{"key":" ",`+rest).status)
	requireProblem(t, b.send(t, "POST", "/v1/review/dismiss", "auditor", `{`+rest), client.CodeAuthRole)
	require.Nil(t, reviews.dismissal)

	require.Equal(t, http.StatusOK, b.send(t, "POST", "/v1/review/dismiss", "two", `{"partner":"p","flow":"f","status":"DRIFT","reasonCode":"alias",`+rest).status)
	f := reviews.dismissal.Filter
	require.Equal(t, []any{"p", "f", ledger.Drift, "alias", false}, []any{f.Partner, f.Flow, f.Verdict, f.Reason, f.Tenants.MayTenant("gamma")})
}

func (*fakeReviews) Substitute(context.Context, ledger.Tenants, *ledger.RecordAddress) (review.Substitute, error) {
	return review.Substitute{}, nil
}
