package explain

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/google/uuid"

	"dedupledger/client"
	"dedupledger/internal/core/changes"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// inspection is the state of one Inspect call.
type inspection struct {
	Report
	tenants ledger.Tenants
	span    ledger.Span
	target  ledger.RecordAddress
	raw     *records.Record // nil: not read
	output  *topics.Output  // headers of the output record
	reg     *ledger.Registration
}

// find loads the record and its ledger entries.
func (in *Inspector) find(ctx context.Context, q *inspection) error {
	if q.target.Topic == "" {
		q.Unread = "an API request has no Kafka record"
		return in.findRecorded(ctx, q, q.target, nil)
	}
	rec, err := in.read(ctx, topics.RecordAddress{Topic: q.target.Topic, Partition: q.target.Partition, Offset: q.target.Offset})
	switch {
	case err == nil && rec.Kind != topics.KindRaw:
		return in.findByCopy(ctx, q, rec)
	case err == nil:
		return in.findByRaw(ctx, q, rec)
	}
	if q.Unread = goneReason(err); q.Unread == "" || in.topicKind(q.target.Topic) > topics.KindRaw {
		return &ReadError{err}
	}
	return in.findRecorded(ctx, q, q.target, nil)
}

// goneReason says why a record that the ledger may know is permanently unreadable. It returns
// "" for temporary errors and offsets that never held a committed record.
func goneReason(err error) string {
	var absent *records.AbsentError
	switch {
	case errors.Is(err, ErrNoKafka):
		return "kafka.brokers is not set"
	case !errors.As(err, &absent):
		return ""
	}
	switch absent.Why {
	case records.Gone, records.NoTopic, records.NoPartition, records.NotOurs:
		return absent.Words()
	case records.NotYet, records.Open, records.Marker, records.Aborted, records.Hole:
	}
	return ""
}

// findByRaw reruns the extractors and looks the record up in the ledger.
func (in *Inspector) findByRaw(ctx context.Context, q *inspection, rec *records.Record) (err error) {
	reg := in.Evaluator.Registration(rec.Record, rec.Origin())
	if scope, _ := topics.ParseScope(reg.TenantFlow); !maySee(q.tenants, scope) {
		return ErrHidden
	}
	q.raw, q.reg = rec, &reg
	q.Origin, q.Topic = reg.Origin, rec.Topic
	place := ledger.RecordAddress{Topic: rec.TopicID.String(), Partition: rec.Partition, Offset: rec.Offset}
	if reg.IsHeldTombstone() || changes.Concerns(&reg) {
		return in.findChange(ctx, q, place)
	}
	if len(reg.Keys) == 0 && q.span == (ledger.Span{}) && !rec.Timestamp.IsZero() {
		// Earlier rules may have found a key, so scan around the record's timestamp.
		q.span = ledger.Span{Since: rec.Timestamp.Add(-time.Hour), Until: rec.Timestamp.Add(7 * 24 * time.Hour)}
	}
	if err := in.findRecorded(ctx, q, place, reg.Keys); err != nil {
		return err
	}
	if q.key() == "" && (reg.CopyKey() != "" || reg.Document.Feed != "" || reg.HasPeers()) { // the registration may have given it other keys
		if err := in.findCopy(ctx, q, place); err != nil {
			return err
		}
	}
	if in.Previous == nil || len(reg.Keys) == 0 && reg.Document.Feed == "" {
		return nil
	}
	reg, err = in.Evaluator.Choose(ctx, asRecorded{in, q, place}, rec.Record, rec.Origin())
	return err
}

// asRecorded answers the filter's look-ups for a record as they were answered at its time. Since
// then, the row that it met may have expired, or a release may have given its own key a row.
type asRecorded struct {
	*Inspector
	q     *inspection
	place ledger.RecordAddress
}

func (a asRecorded) SamePayload(ctx context.Context, lookups []ledger.Lookup) (found []int, err error) {
	var keys []ledger.Key
	for i := range lookups {
		keys = append(keys, lookups[i].Keys[0])
	}
	if a.q.key() == "" {
		if err := a.findRecorded(ctx, a.q, a.place, slices.Compact(slices.Clone(keys))); err != nil {
			return nil, err
		}
	}
	scope, _ := a.q.keyOf()
	recorded := func(k ledger.Key) bool { return a.q.key() == "" || k.Scope == scope && k.Key == a.q.key() }
	live, err := a.Previous.SamePayload(ctx, lookups)
	for i, k := range keys {
		if recorded(k) && (slices.Contains(live, i) || lookups[i].By.AnyPayload() && len(a.q.reg.Keys) > 0 && !recorded(a.q.reg.Keys[0])) {
			found = append(found, i)
		}
	}
	return found, err
}

// findByCopy follows an output record to its raw record, or falls back on its headers.
func (in *Inspector) findByCopy(ctx context.Context, q *inspection, rec *records.Record) error {
	out, err := readOutput(q.tenants, rec, q.target.Text)
	if err != nil {
		return err
	}
	why, _ := topics.Last(rec.Headers, topics.HeaderPayload)
	status, _ := topics.Last(rec.Headers, topics.HeaderStatus)
	q.output = &out
	q.Copy = &client.OutputRecord{Place: q.target.Text, Status: string(status), Payload: string(why)}
	raw, err := in.read(ctx, out.Origin)
	switch {
	case err == nil && raw.IsSourceOf(rec, &out):
		return in.findByRaw(ctx, q, raw)
	case err == nil:
		q.Unread = "another record is at " + out.Origin.String() + ": the topic was recreated"
	default:
		if q.Unread = goneReason(err); q.Unread == "" {
			return &ReadError{err}
		}
	}
	return in.findByHeaders(ctx, q, rec)
}

func (in *Inspector) findByHeaders(ctx context.Context, q *inspection, rec *records.Record) error {
	out := q.output
	var keys []ledger.Key
	if out.Key != "" && out.Scope.Tenant != "" {
		keys = []ledger.Key{in.auditKey(out.Scope, out.Key)}
		keys[0].Scope = cmp.Or(out.LedgerScope, keys[0].Scope)
	}
	place := rawPlace(out)
	q.Origin = ledger.Origin{Ingress: ledger.IngressKafka, Partition: place.Partition, Offset: place.Offset}
	if id, err := uuid.Parse(place.Topic); err == nil {
		q.Origin.Topic = ledger.TopicID(id)
	}
	q.Topic = out.Origin.Topic
	if out.Verdict == ledger.Invalid && out.Key == "" && !out.Reference {
		again := *rec.Record
		again.Topic, again.Partition, again.Offset, again.Headers = q.Topic, place.Partition, place.Offset, topics.InputHeaders(rec.Record)
		reg := in.Evaluator.Registration(&again, q.Origin)
		q.reg, q.raw = &reg, &records.Record{Record: &again, Kind: topics.KindRaw}
	}
	return in.findRecorded(ctx, q, place, keys)
}

// findRecorded queries the ledger. If the topic was recreated, the origin or payload hash
// selects the right entry.
func (in *Inspector) findRecorded(ctx context.Context, q *inspection, place ledger.RecordAddress, keys []ledger.Key) error {
	at, err := in.Ledger.At(ctx, &ledger.AtQuery{Tenants: q.tenants, Address: place, Keys: keys, Span: q.span})
	if err != nil {
		return err
	}
	q.Searched, q.Unfinished = at.Searched, at.Unfinished
	for i := range at.Events {
		if x := &at.Events[i]; q.matches(&x.Origin, &x.PayloadSHA256) {
			q.Sighting = x
		}
	}
	for i := range at.Rows {
		if r := &at.Rows[i]; q.matches(&r.Origin, &r.PayloadSHA256) && q.Sighting == nil && (q.Row == nil || r.AliasOf == "") {
			q.Row = r
		}
	}
	switch {
	case q.Sighting != nil:
		q.Origin, q.Topic = q.Sighting.Origin, q.Sighting.Topic
	case q.Row != nil:
		q.Origin, q.Topic = q.Row.Origin, q.Row.Topic
	case q.raw == nil && q.output == nil:
		return q.notFound()
	}
	return nil
}

func (q *inspection) matches(o *ledger.Origin, sum *[32]byte) bool {
	switch {
	case q.raw != nil && q.raw.TopicID != (ledger.TopicID{}):
		return *o == q.raw.Origin()
	case q.output != nil:
		return *sum == q.output.PayloadSHA256
	}
	return true
}

func (q *inspection) notFound() error {
	if !q.tenants.AllTenants() {
		return ErrHidden
	}
	text := q.target.Text + ": the ledger has no entry for it"
	if q.Unread != "" {
		text += ", and the record was not read: " + q.Unread
	}
	if q.Unfinished {
		text += "; the search timed out: narrow since and until"
	}
	return NotFoundError(text + ".")
}
