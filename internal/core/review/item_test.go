package review_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/review"
	"dedupledger/ledger"
)

func TestAGroupsAdviceFitsItsItems(t *testing.T) {
	t.Parallel()
	const (
		order    = "json:order-1"
		invoice  = "document:A/B/INVOIC:380/INV-1/2026/9"
		payments = "document:A/B/pain.001/RUN-1//9"
	)
	advise := func(reason string, keys ...string) string {
		g := review.Group{Reason: reason}
		for _, key := range keys {
			g.Add(&ledger.RecordEvent{Key: key})
		}
		advice := review.AdviseOnGroup(&g)
		return advice.Summary + ". " + advice.Action
	}

	for _, reason := range []string{review.Changed, "hash.body/1", ledger.ReasonNotComparable} {
		require.NotRegexp(t, "number|document|file|payment", advise(reason, order))
		require.Contains(t, advise(reason, order, invoice), "document number")
		require.NotContains(t, advise(reason, order, invoice), "payment")
		require.Contains(t, advise(reason, order, payments, invoice), "payment file")
	}
}

func TestWhichReleasesSendPaymentsAgain(t *testing.T) {
	t.Parallel()
	const (
		changed, other = "hash.body/4", ledger.ReasonOtherDocument
		pain           = "document:A/-/pain.001/RUN-2//9"
	)
	for _, c := range []struct {
		ledger.RecordEvent
		byContent, want bool
	}{
		{Key: "document:A/B/PAYMUL:452/7/2026/9", Reason: changed, want: true},
		{Key: "document:A/B/820/7//00", Reason: ledger.ReasonRepeated, want: true},
		{Key: "edifact:A/B/1/flow:as2", Aliases: "body:A/B/PAYMUL/0a", Reason: other, want: true},
		{Key: "idoc:A/B/PAYEXT/7/flow:as2", Reason: changed, want: true},
		{Key: "hdr:run-1", Reason: changed, byContent: true, want: true},
		{Key: pain, Matched: "hdr:run-1/flow:as2", Reason: other, want: true},
		{Key: pain, Reason: ledger.ReasonAfterWindow, want: true},
		{Key: "hdr:run-1", Reason: ledger.ReasonAfterWindow},
		{Key: "hdr:run-1", Reason: changed},
		{Key: "document:A/B/INVOIC:380/820/2026/9", Reason: changed},
		{Key: "edifact:A/B/1", Aliases: "document:A/B/PAYMUL/8/2026/9", Reason: other}, // a counter was reset
		{Key: pain, Reason: ledger.ReasonRejected},
	} {
		require.Equal(t, c.want, review.ResendsPayments(&c.RecordEvent, c.byContent), "%s: %s", c.Key, c.Reason)
	}
}

func TestAPartnerIsShownAsItCanBeTyped(t *testing.T) {
	t.Parallel()
	for stored, shown := range map[string]string{
		"Nordwind%20Handel": "Nordwind Handel",
		"M%C3%BCller:14":    "Müller:14",
		"flow/orders":       "flow/orders",
		"0088%3A4098765":    "0088%3A4098765", // a typed colon would divide it
		"A%1B%5B2J":         "A%1B%5B2J",
	} {
		require.Equal(t, shown, review.ShownPartner(stored))
		require.Equal(t, stored, review.TypedPartner(shown))
	}
}
