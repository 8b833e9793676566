package actions

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"dedupledger/client"
	"dedupledger/internal/core/state"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// ErrHidden is all that a caller limited to some tenants learns about a record that is
// missing or another tenant's.
var ErrHidden = errors.New("no such record is visible to this client")

// Request asks for a release or a redrive.
type Request struct {
	Operator
	Kind    string
	Tenants ledger.Tenants
	Places  []string
	SHA256  string        // the payload hash that each record must have, if set
	Again   bool          // release a payload that has gone to clean
	AsIs    bool          // release dead letters
	Bulk    bool          // the caller has asked for several records at once
	Wait    time.Duration // for the commits

	ExpectState   string // of each record's review item, if set
	WriteToSource bool   // redrive to a topic with a fixed scope

	// Veto, if set, may give an error to each item that is neither queued nor sent, before any is queued.
	Veto func(context.Context, []*Item) error
}

func (q *Request) maySee(scope string) bool {
	return q.Tenants.AllTenants() || scope != "" && scope != ledger.UnreadableScope && q.Tenants.MayTenant(ledger.Tenant(scope))
}

// veto includes the items that only Again would send, because somebody's decision may be the cause.
func (q *Request) veto(ctx context.Context, items []Item) error {
	if q.Veto == nil {
		return nil
	}

	var due []*Item
	for i := range items {
		if it := &items[i]; it.State == "" && (it.Err == nil || !it.DeliveredAt.IsZero()) {
			due = append(due, it)
		}
	}
	return q.Veto(ctx, due)
}

func (q *Request) step() string {
	if q.DryRun {
		return state.StepLook
	}
	return state.StepAsk
}

// Item is the outcome for one place. State is empty if the record was not queued.
type Item struct {
	state.ResendStatus
	Err         error
	Repeated    bool      // an earlier request had queued or sent the record, or a copy with its payload
	DeliveredAt time.Time // if Err says that the payload has gone to clean
	asked       state.Resend
	at          topics.RecordAddress
	alone       string // the caution of checkAlone
	unconsulted bool   // its record is known, so consult is to ask the ledger
}

// Done reports whether the record's output is committed.
func (it *Item) Done() bool {
	return it.State == state.Sent && (it.Kind == state.KindRelease || it.Verdict != "")
}

// Resend checks the records, queues them for a filter's worker and waits for the outcome.
// It only reads Kafka. The end of ctx ends only the wait: an operator who confirms and
// closes the page expects the records to be sent.
func (s *Service) Resend(ctx context.Context, q *Request) ([]Item, error) {
	confirmed := context.WithoutCancel(ctx) // each step has its own time limit
	erased, err := s.cfg.Store.Erasures(confirmed)
	if err != nil {
		return nil, err
	}
	items := s.forPage().plan(confirmed, q, erased)
	// A record that was sent stays sent, even if it could not be sent now.
	if err := s.refresh(confirmed, items, state.Queued, state.Sent); err != nil {
		return nil, err
	}
	if err := q.veto(confirmed, items); err != nil {
		return nil, err
	}
	fresh := unsent(items)
	if q.DryRun {
		return items, nil
	}
	for i := range items {
		if it := &items[i]; it.Err == nil && !it.Repeated {
			it.State = state.Queued
		}
	}
	if len(fresh) > 0 {
		if err := s.cfg.Store.Enqueue(confirmed, fresh); err != nil {
			return nil, err
		}
		s.wake()
	}
	if err := s.await(ctx, items, time.Now().Add(q.Wait)); err != nil {
		return nil, err
	}
	if err := s.closeMirrored(ctx, items); err != nil {
		return nil, err
	}
	return items, s.cfg.Store.CloseReviews(ctx)
}

// closeMirrored closes the items of records that were sent as the same record of another topic ID.
func (s *Service) closeMirrored(ctx context.Context, items []Item) error {
	for i := range items {
		it := &items[i]
		if it.State != state.Sent || it.RawTopicID == it.asked.RawTopicID {
			continue
		}
		if _, err := s.lookUp(ctx, &it.asked, state.StepAsk); err != nil {
			return err
		}
	}
	return nil
}

// await updates the items until each has its outcome, or until end. They are usually committed
// together, so it polls only the first that waits.
func (s *Service) await(ctx context.Context, items []Item, end time.Time) error {
	waiting := func(it Item) bool { return it.Err == nil && !it.Done() }
	for time.Now().Before(end) {
		first := slices.IndexFunc(items, waiting)
		if first < 0 {
			break
		}

		for waiting(items[first]) && time.Now().Before(end) {
			if err := pause(ctx, 100*time.Millisecond); err != nil {
				return err
			}
			if err := s.refresh(ctx, items[first:first+1], state.Sent, state.Failed); err != nil {
				return err
			}
		}
		if err := s.refresh(ctx, items, state.Sent, state.Failed); err != nil {
			return err
		}
	}
	return nil
}

func (s *Service) plan(ctx context.Context, q *Request, erased state.Erasures) []Item {
	ctx, cancel := context.WithTimeout(records.KeepBatches(ctx), searchTimeout+kafkaTimeout)
	defer cancel()
	items := make([]Item, len(q.Places))
	for i, place := range q.Places {
		it := &items[i]
		it.Resend = state.Resend{Kind: q.Kind, Actor: q.Actor, Reason: q.Reason, Address: place, Again: q.Again, AsIs: q.AsIs, ExpectState: q.ExpectState}
		var err error
		if strings.HasPrefix(place, "api:") {
			it.Err = refuse(client.CodeQueryMalformed, "an API request has no record to send; `dedup explain` says what to do instead")
		} else if strings.HasPrefix(place, ledger.RejectedImport) {
			it.Err = refuse(client.CodeActionConflict, "an imported document has no record to send; ask the partner to resend it")
		} else if it.at, err = topics.ParseRecordAddress(place); err != nil {
			it.Err = refuse(client.CodeQueryMalformed, "%v", err)
		}
	}
	s.locate(ctx, q, items)
	for page := range slices.Chunk(items, resendsPerPage) {
		for i := range page {
			if it := &page[i]; it.Err == nil {
				it.Err = s.check(ctx, q, it, erased)
			}
			records.EndTurn(ctx)
		}
		s.consult(ctx, page, q.step())
	}

	sources := map[string]error{}
	for i := range items {
		it := &items[i]
		if it.Err == nil && q.Kind == state.KindRedrive {
			if _, known := sources[it.To.Topic]; !known {
				sources[it.To.Topic] = s.checkSource(ctx, it.To.Topic, q.WriteToSource)
			}
			it.Err = sources[it.To.Topic]
		}
		it.asked = it.Resend
		// Outages and malformed places reveal nothing about a record.
		revealing := it.Err == nil || isRefused(it.Err) || errors.As(it.Err, new(*records.AbsentError))
		if revealing && it.at.Topic != "" && !q.maySee(it.Scope) {
			*it = Item{Err: ErrHidden}
		}
	}
	return items
}

// check makes sure that the record can be sent, as far as its payload tells.
func (s *Service) check(ctx context.Context, q *Request, it *Item, erased state.Erasures) error {
	h, err := s.readHeld(ctx, it.at)
	if err != nil {
		return err
	}
	if !q.Tenants.AllTenants() && (h.out.Scope == topics.Scope{} || !q.maySee(h.out.Scope.String())) {
		return ErrHidden
	}
	rec, err := s.prepare(ctx, h, &it.Resend, erased)
	if h.Kind != heldIn(q.Kind, q.AsIs) && it.Repeats == uuid.Nil {
		it.ID = uuid.Nil // no stored resend answers for it
	}
	if q.SHA256 != "" && !strings.EqualFold(q.SHA256, it.SHA256) {
		it.ID = uuid.Nil
		return refuse(client.CodeActionConflict, "the payload's SHA-256 is %s, not the expected one", it.SHA256)
	}
	if err != nil {
		return err
	}

	it.unconsulted = true
	if it.AsIs {
		return nil // its documents are not checked
	}
	it.DeliveredAt, err = s.checkBatch(ctx, rec, &it.Resend)
	if err == nil && it.Repeats == uuid.Nil { // the ledger compares a rejected delivery with no other
		it.DeliveredAt, _, err = s.checkPart(ctx, rec, it.Resend)
	}
	if err == nil && it.Repeats == uuid.Nil {
		it.alone, err = s.checkAlone(q, h, rec.Value, &it.Resend)
	}
	return err
}

// consult asks the ledger about the items that check has prepared. The ledger's refusal replaces that of check.
func (s *Service) consult(ctx context.Context, items []Item, step string) {
	var due []*Item
	var resends []*state.Resend
	for i := range items {
		if it := &items[i]; it.unconsulted {
			due = append(due, it)
			resends = append(resends, &it.Resend)
		}
	}

	for next, size := 0, resendsPerPage; next < len(due); {
		held, err := s.lookUpPage(ctx, resends[next:min(next+size, len(due))], step)
		records.EndTurn(ctx)
		if err != nil {
			due[next].DeliveredAt = time.Time{}
			due[next].Err = err
		}
		for i := range held {
			due[next+i].heed(&held[i])
		}

		answered := max(len(held), 1)
		next += answered
		size = nextPageSize(answered)
	}
}

func (it *Item) heed(held *state.Held) {
	if at, refusal := heed(&it.Resend, held); refusal != nil {
		it.DeliveredAt, it.Err = at, refusal
	} else if it.alone != "" {
		it.Caution = it.alone
	}
}

// refresh updates the items whose stand-in has one of states.
func (s *Service) refresh(ctx context.Context, items []Item, states ...string) error {
	var q state.Query
	for i := range items {
		related(&q, &items[i].asked)
	}
	snap, err := s.cfg.Store.Snapshot(ctx, q)
	if err != nil {
		return err
	}
	for i := range items {
		it := &items[i]
		if err := sentOtherwise(snap.Resends, &it.asked); err != nil {
			it.Err = err
			continue
		}
		switch stored := standIn(snap.Resends, &it.asked); {
		case stored == nil || !slices.Contains(states, stored.State):
		case stored.State != state.Failed && forestalled(&it.asked, stored) != nil:
			it.Err = forestalled(&it.asked, stored)
		case stored.State != state.Failed:
			it.ResendStatus, it.Err, it.Repeated = *stored, nil, it.Repeated || stored.ID != it.asked.ID
		case it.Err == nil:
			it.ResendStatus = *stored
			it.Err = &RefusedError{Code: it.Code, Detail: it.Error}
		}
	}
	return nil
}

// unsent returns the resends that the items still need, and marks the items that an earlier
// request or item covers. Those follow that resend from now on.
func unsent(items []Item) (fresh []state.Resend) {
	for i := range items {
		it := &items[i]
		if it.Repeated = it.State != ""; it.Repeated {
			it.asked = it.Resend
		}
		if it.Err != nil || it.Repeated {
			continue
		}
		if n := slices.IndexFunc(fresh, func(r state.Resend) bool { return covers(&state.ResendStatus{Resend: r}, &it.asked) }); n >= 0 {
			it.asked, it.Repeated = fresh[n], true
			it.ResendStatus = state.ResendStatus{Resend: fresh[n], State: state.Queued}
		} else {
			fresh = append(fresh, it.asked)
		}
	}
	return fresh
}

// DeadLetters returns a page of the raw addresses of open dead letters, oldest first.
func (s *Service) DeadLetters(ctx context.Context, q *ledger.RecordEventsQuery) (places []string, next string, err error) {
	return s.cfg.Store.DeadLetters(ctx, q)
}
