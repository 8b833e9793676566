package explain

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"dedupledger/ledger"
)

// GivenBack says that the consumer has rejected or withdrawn a delivery.
func GivenBack(r *ledger.Rejection) string {
	words := "It was delivered, then rejected: " + sentence(r.By.Reason)
	if r.SentAgain {
		words += " It was sent again afterwards."
	}
	return words
}

func sentence(reason string) string { return strings.TrimSuffix(reason, ".") + "." }

// RepeatsRejected reports whether a DRIFT is no change, but a rejected version once more.
func RepeatsRejected(x *ledger.RecordEvent) bool {
	return x.Repeats != nil
}

type delivery struct {
	at       time.Time
	content  [32]byte
	rejected bool
}

// deliveries lists those of the row that was first seen at a time, oldest first.
func deliveries(events []ledger.Event, first time.Time) (all []delivery) {
	for _, e := range events {
		r := e.Row
		x := e.Record
		if r != nil && r.FirstSeenAt.Equal(first) {
			all = append(all, delivery{first, cmp.Or(r.CanonicalSHA256, r.PayloadSHA256), !stands(r.Rejection)})
		} else if x != nil && x.RowFirstSeenAt.Equal(first) && !x.DeliveredAt().IsZero() && x.Reason != ledger.ReasonOtherDocument {
			d := delivery{x.DeliveredAt(), contentOf(x), !stands(x.Rejection)}
			if x.Verdict == ledger.Seen && len(all) > 0 { // its event has no canonical hash
				d.content = all[0].content
			}
			all = append(all, d)
		}
	}
	slices.SortStableFunc(all, func(a, b delivery) int { return a.at.Compare(b.at) })
	return all
}

// awaited qualifies a prediction while the last delivery of some version is a rejected one.
func awaited(all []delivery) string {
	for i, d := range all {
		if d.rejected && !slices.ContainsFunc(all[i+1:], func(later delivery) bool { return later.content == d.content }) {
			return " But a copy of a rejected version is delivered once more, or goes to review."
		}
	}
	return ""
}

// ByRejection returns what a reviewer must know of a rejection, and advice that replaces the reason code's, or "".
func (in *Inspector) ByRejection(ctx context.Context, tenants ledger.Tenants, x *ledger.RecordEvent) (facts, advice string) {
	if x.AfterRejection == "" {
		return "", ""
	}
	facts = "The receiver rejected an earlier delivery: " + sentence(x.AfterRejection) + " "
	events, _ := in.eventsSince(ctx, tenants, ledger.Key{Scope: x.Scope, Key: x.RowKey}, x.RowFirstSeenAt)
	all, same := deliveries(events, x.RowFirstSeenAt), RepeatsRejected(x)
	from := slices.IndexFunc(all, func(d delivery) bool { return d.rejected && (!same || d.content == contentOf(x)) })
	if from < 0 || len(events) >= mostEvents { // the history is incomplete
		return facts, ""
	}
	for _, d := range slices.Backward(all[from:]) {
		if !d.rejected && same {
			return facts + "A later version was delivered on " + plainTime(d.at) + ", and a release would replace it. ", "Ask the partner which version counts."
		} else if !d.rejected {
			return facts + "It has had another since, on " + plainTime(d.at) + ". ", ""
		}
	}
	return facts, "It has had none in its place. Release this one if the cause of the rejection is fixed."
}
