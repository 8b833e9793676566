package ledger

import "time"

// Values of RecordEvent.DeliveredAs.
const (
	DeliveredObserved = "observed" // observe mode sent the copy to clean
	DeliveredEqual    = "equal"    // its review item was closed, because an equal payload went to clean
)

// ReleaseClient is the Origin.Client of the rows that a released copy gets if it is another
// document than its original. Their ingress is IngressImport, and the attempt is the raw address.
const ReleaseClient = "release"

// Outcome says what became of the copy, as the values of client.Sighting.Outcome.
func (x *RecordEvent) Outcome() string {
	switch {
	case x.Forwarded == ForwardedNever:
		return "lost"
	case IsCorrection(x.Verdict, x.Reason):
		return "correction"
	case x.DeliveredAs == DeliveredObserved:
		return "observed"
	case x.Released:
		return ActReleased
	case x.Queued:
		return ActQueued
	case x.DeliveredAs == DeliveredEqual:
		return "delivered"
	case x.State != "" && x.State != ActOpen:
		return x.State // released, dismissed or redriven
	case x.Verdict == Invalid:
		return "dead_letter"
	case x.State == ActOpen:
		return "review"
	case x.Reason == ReasonDropped:
		return "dropped"
	}
	return "duplicate"
}

// DeliveredAt returns when this very copy went to clean, or zero.
func (x *RecordEvent) DeliveredAt() time.Time {
	if x.Forwarded != ForwardedNever && (IsCorrection(x.Verdict, x.Reason) || x.DeliveredAs == DeliveredObserved) {
		return x.SeenAt
	}
	return x.ReleasedAt
}
