package explain

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"slices"
	"time"

	"dedupledger/internal/core/review"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Arrival is one copy of a message, as the ledger recorded it.
type Arrival struct {
	records.Arrival
	Key    ledger.Key // whose history lists it; Key.Key may be empty
	SHA256 [32]byte
	// OriginalAt is when the original of a duplicate was registered, or zero.
	OriginalAt time.Time

	document      string // its own key, if another document has held it back
	rejectedFirst bool   // it is a first copy that the consumer has rejected
}

// ArrivalOf returns nil for an audit event.
func ArrivalOf(e *ledger.Event) *Arrival {
	var a Arrival
	var flow string
	r := e.Row
	x := e.Record
	switch {
	case r != nil:
		a.Arrival = records.Arrival{Topic: r.Topic, Origin: r.Origin, Verdict: ledger.New, DecidedAt: r.FirstSeenAt, RecordTime: r.RecordTime}
		a.Key, a.SHA256, flow = ledger.Key{Scope: r.Scope, Key: cmp.Or(r.AliasOf, r.Key)}, r.PayloadSHA256, r.Flow
		a.rejectedFirst = r.Rejection != nil
	case x != nil:
		a.Arrival = records.Arrival{Topic: x.Topic, Origin: x.Origin, Verdict: x.Verdict, Reason: x.Reason, DecidedAt: x.SeenAt, RecordTime: x.RecordTime}
		a.Key, a.SHA256, flow = ledger.Key{Scope: x.Scope, Key: cmp.Or(x.RowKey, x.Key)}, x.PayloadSHA256, x.Flow
		if a.OriginalAt = x.RowFirstSeenAt; x.Reason == ledger.ReasonOtherDocument {
			a.document = review.DocumentKey(x)
		}
	default:
		return nil
	}
	if a.Scope, _ = topics.ParseScope(a.Key.Scope); a.Scope.Tenant != "" && flow != "" {
		a.Scope.Flow = flow // the ledger scope may be a namespace
	}
	return &a
}

// Retrieve returns an arrival's payload from its raw record, its output, or a copy among events
// that has the same hash. The caller must have had both from the ledger, which checks tenants.
func (in *Inspector) Retrieve(ctx context.Context, a *Arrival, events []ledger.Event) (*Payload, error) {
	copies, err := in.releasedAs(ctx, a)
	if err != nil {
		return nil, err
	}
	copies = append(copies, identical(a, events)...)
	if len(copies) == 0 {
		return nil, ExpiredError("Only its hash was registered, and no copy with that hash passed through Kafka.")
	}
	found := func(rec *records.Record) (*Payload, error) {
		return &Payload{Key: a.Key, Scope: a.Scope.String(), Value: rec.Value, SHA256: a.SHA256, From: placeOfRecord(rec), arrival: a, record: asProduced(rec)}, nil
	}
	for _, c := range copies[:min(len(copies), 2)] {
		rec, err := in.read(ctx, topics.RecordAddress{Topic: c.Origin.Topic.String(), Partition: c.Origin.Partition, Offset: c.Origin.Offset})
		if err == nil && sha256.Sum256(rec.Value) == a.SHA256 {
			return found(rec)
		}
		if errors.Is(err, ErrNoKafka) || errors.Is(err, records.ErrUnavailable) {
			return nil, &ReadError{err}
		}
	}
	switch rec, err := in.Records.FindPayload(ctx, a.SHA256, copies); {
	case errors.Is(err, records.ErrNotKept):
		return nil, ExpiredError("Its raw record has expired or belongs to another ledger, and no output with the same payload was found. dedup doctor shows how long payloads are kept.")
	case err != nil:
		return nil, &ReadError{err}
	default:
		return found(rec)
	}
}

// releasedAs returns the held record whose release has registered a. Its event is under another key.
func (in *Inspector) releasedAs(ctx context.Context, a *Arrival) ([]records.Arrival, error) {
	if at, err := topics.ParseRecordAddress(a.Origin.Attempt); err == nil && a.Origin.Ingress == ledger.IngressImport && a.Origin.Client == ledger.ReleaseClient {
		held, err := in.arrivalAt(ctx, oneTenant(a.Scope.Tenant), ledger.RecordAddress{Topic: at.Topic, Partition: at.Partition, Offset: at.Offset}, ledger.Key{})
		if held == nil || held.SHA256 != a.SHA256 {
			return nil, err
		}
		return []records.Arrival{held.Arrival}, nil
	}
	return nil, nil
}

type oneTenant string

func (t oneTenant) MayTenant(tenant string) bool { return tenant == string(t) }
func (oneTenant) AllTenants() bool               { return false }
func (t oneTenant) OnlyTenant() (string, bool)   { return string(t), true }

// identical lists the Kafka records with a's payload: its own, the newest, which expires last,
// and then the oldest first, because only the first duplicates keep their payload.
func identical(a *Arrival, events []ledger.Event) (copies []records.Arrival) {
	for i := range events {
		if c := ArrivalOf(&events[i]); c != nil && c.SHA256 == a.SHA256 && c.Origin.Ingress == ledger.IngressKafka && c.Origin != a.Origin {
			copies = append(copies, c.Arrival)
		}
	}
	if last := len(copies) - 1; last > 0 {
		copies = slices.Concat(copies[last:], copies[:last])
	}
	if a.Origin.Ingress == ledger.IngressKafka {
		copies = slices.Insert(copies, 0, a.Arrival)
	}
	return copies
}

// Predecessor returns the version that a copy is compared with: the one that it would replace at the
// receiver, or has replaced. That is the last one that was delivered on its merits or released, and that
// the receiver has not rejected. If it has rejected them all, that is a later release, or else the first
// version. It is nil without the copy's row.
func Predecessor(a *Arrival, events []ledger.Event) *ledger.Event {
	var first, before, after *ledger.Event
	var beforeAt time.Time
	passed := false // the copy's own event
	isLater := laterThan(a, events)
	for i := range events {
		e := &events[i]
		switch x := e.Record; {
		case e.Row != nil && e.Row.FirstSeenAt.Equal(a.OriginalAt) && first == nil:
			first = e
		case x == nil || a.Verdict != ledger.Drift || !x.RowFirstSeenAt.Equal(a.OriginalAt):
		case x.Origin == a.Origin:
			passed = true
		case !isAcceptedVersion(x) || x.PayloadSHA256 == a.SHA256:
		case isLater(x, passed):
			if !x.ReleasedAt.IsZero() {
				after = e
			}
		case !x.DeliveredAt().Before(beforeAt):
			before, beforeAt = e, x.DeliveredAt()
		}
	}

	if first != nil && !stands(first.Row.Rejection) {
		return cmp.Or(before, after, first)
	}
	return cmp.Or(before, first)
}

// laterThan returns the test for versions that the receiver got after a copy. passed says that the
// version arrived after it. A held copy takes its place among them only by its release.
func laterThan(a *Arrival, events []ledger.Event) func(x *ledger.RecordEvent, passed bool) bool {
	for _, e := range events {
		switch own := e.Record; {
		case own == nil || own.Origin != a.Origin:
		case own.State == ledger.ActOpen || own.State == ledger.ActDismissed:
			return func(*ledger.RecordEvent, bool) bool { return false }
		case !own.ReleasedAt.IsZero():
			return func(x *ledger.RecordEvent, passed bool) bool {
				return x.DeliveredAt().After(own.ReleasedAt) || passed && x.DeliveredAt().Equal(own.ReleasedAt)
			}
		}
	}
	return func(x *ledger.RecordEvent, passed bool) bool { return passed || x.DeliveredAt().After(a.DecidedAt) }
}

// isAcceptedVersion leaves out what only observe mode has let through, because nobody has checked its account.
func isAcceptedVersion(x *ledger.RecordEvent) bool {
	switch {
	case x.Verdict != ledger.Drift, x.DeliveredAt().IsZero(), !stands(x.Rejection):
		return false
	case x.Reason == ledger.ReasonOtherDocument, x.Reason == ledger.ReasonEqualFile:
		return false
	case x.Reason == ledger.ReasonAlias && review.DocumentNumbers(x.Matched) == nil:
		return false
	}
	return x.Reason == ledger.ReasonCorrection || !x.ReleasedAt.IsZero()
}

// Original returns the payload of a duplicate's Predecessor, or of a released version of its own document.
func (in *Inspector) Original(ctx context.Context, tenants ledger.Tenants, duplicate *Payload) (*Payload, error) {
	a, history, err := in.arrivalOf(ctx, tenants, duplicate)
	switch {
	case err != nil:
		return nil, err
	case a == nil || a.SHA256 != duplicate.SHA256:
		return nil, NotFoundError("The ledger has no entry for this record: it is not decided yet, or was only counted (sightings.keep_per_key).")
	case a.rejectedFirst: // it is its own first version
		return in.Retrieve(ctx, a, nil)
	case a.OriginalAt.IsZero():
		return nil, NotFoundError("This record is " + a.Verdict.String() + ", not a duplicate.")
	}
	events, err := in.eventsSince(ctx, tenants, ledger.Key{Scope: a.Key.Scope, Key: a.document}, a.OriginalAt)
	if err != nil {
		return nil, err
	}
	for i := range events { // two versions were held as another document, and one has been released
		if r := events[i].Row; r != nil && r.Origin.Client == ledger.ReleaseClient && r.PayloadSHA256 != a.SHA256 && stands(r.Rejection) {
			return in.Retrieve(ctx, ArrivalOf(&events[i]), events)
		}
	}
	if history == nil {
		if history, err = in.eventsSince(ctx, tenants, a.Key, a.OriginalAt); err != nil {
			return nil, err
		}
	}
	if e := Predecessor(a, history); e != nil {
		return in.retrieveOriginal(ctx, e, history)
	}
	return nil, NotFoundError("Its ledger row was archived or removed.")
}

// arrivalOf returns a payload's entry in the ledger, or nil. A held copy names its row, whose history usually
// has that entry. It then returns the history too.
func (in *Inspector) arrivalOf(ctx context.Context, tenants ledger.Tenants, b *Payload) (*Arrival, []ledger.Event, error) {
	if b.arrival != nil {
		return b.arrival, nil, nil
	}

	if !b.originalAt.IsZero() {
		history, err := in.eventsSince(ctx, tenants, b.Key, b.originalAt)
		if err != nil {
			return nil, nil, err
		}
		if a := onlyEventAt(history, b.raw); a != nil && a.Key == b.Key && a.OriginalAt.Equal(b.originalAt) {
			return a, history, nil
		}
	}

	a, err := in.arrivalAt(ctx, tenants, b.raw, b.Key)
	return a, nil, err
}

// onlyEventAt returns nil unless exactly one of the events is at an address, whose topic is an ID.
func onlyEventAt(events []ledger.Event, place ledger.RecordAddress) (found *Arrival) {
	for i := range events {
		x := events[i].Record
		if x == nil || x.Origin.Offset != place.Offset || x.Origin.Partition != place.Partition || x.Origin.Topic.String() != place.Topic {
			continue
		}
		if found != nil {
			return nil
		}
		found = ArrivalOf(&events[i])
	}
	return found
}

// fromLedger retrieves the payload of a raw record that is gone. It returns nil and no error if
// the caller can see no entry for it.
func (in *Inspector) fromLedger(ctx context.Context, tenants ledger.Tenants, place ledger.RecordAddress, likely ledger.Key) (*Payload, error) {
	a, err := in.arrivalAt(ctx, tenants, place, likely)
	if a == nil {
		return nil, err
	}
	since := a.DecidedAt
	if !a.OriginalAt.IsZero() {
		since = a.OriginalAt
	}
	events, err := in.eventsSince(ctx, tenants, a.Key, since)
	if err != nil {
		return nil, err
	}
	return in.Retrieve(ctx, a, events)
}

// arrivalAt returns the one record that has had an address, or nil. The right key saves a scan.
func (in *Inspector) arrivalAt(ctx context.Context, tenants ledger.Tenants, place ledger.RecordAddress, likely ledger.Key) (*Arrival, error) {
	q := &ledger.AtQuery{Tenants: tenants, Address: place}
	if likely.Key != "" {
		q.Keys = []ledger.Key{likely}
	}
	at, err := in.Ledger.At(ctx, q)
	if err != nil {
		return nil, err
	}
	var all []*Arrival
	for i := range at.Events {
		all = append(all, ArrivalOf(&ledger.Event{Record: &at.Events[i]}))
	}
	for i := range at.Rows {
		all = append(all, ArrivalOf(&ledger.Event{Row: &at.Rows[i]}))
	}
	switch {
	case len(all) == 0 && q.Keys != nil:
		return in.arrivalAt(ctx, tenants, place, ledger.Key{})
	case len(all) == 0 && at.Unfinished:
		return nil, ledger.ErrTimeout
	case len(all) == 0, slices.ContainsFunc(all, func(a *Arrival) bool { return a.Origin != all[0].Origin }):
		return nil, nil //nolint:nilnil // none, or several of a recreated topic
	}
	return all[0], nil
}

func (in *Inspector) eventsSince(ctx context.Context, tenants ledger.Tenants, key ledger.Key, since time.Time) ([]ledger.Event, error) {
	if key.Key == "" {
		return nil, nil
	}
	events, _, err := WholeHistory(ctx, in.Ledger, ledger.HistoryQuery{Tenants: tenants, Scope: key.Scope, Key: key.Key, Since: since})
	return events, err
}

// mostEvents bounds the work for a key in a partner's loop.
const mostEvents = 5 * ledger.MaxPage

// WholeHistory reads the pages of a history, up to mostEvents.
func WholeHistory(ctx context.Context, from Ledger, q ledger.HistoryQuery) (events []ledger.Event, complete bool, err error) {
	q.Limit = ledger.MaxPage
	for !complete && len(events) < mostEvents {
		page, err := from.History(ctx, &q)
		if err != nil {
			return nil, false, err
		}
		events = append(events, page.Events...)
		q.Cursor = page.Next
		complete = page.Next == ""
	}
	return events, complete, nil
}
