package actions

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/base/wait"
	"dedupledger/internal/core/state"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/ledger"
	"dedupledger/topics"
)

const transactionWait = 5 * time.Second

// savePage saves the records of one page of items.
type savePage struct {
	*Saver
	topic   *itemsTopic
	outputs lastOutputs // of earlier pages too

	found      []foundItem // whose related records are not read yet
	foundBytes int

	parts   []*kgo.Record // not written yet
	bytes   int
	done    []state.ItemID // need no further try once the parts are written
	failure error          // of an item that is worth another try
}

// foundItem is an item with its own record.
type foundItem struct {
	*state.UnsavedItem
	own      *records.Record
	original topics.RecordAddress // zero if it has none in Kafka
}

// save returns an error if nothing of the page may count as done.
func (p *savePage) save(ctx context.Context, items []state.UnsavedItem) error {
	var missed []*state.UnsavedItem
	for i := range items {
		item := &items[i]
		if !item.Open {
			p.done = append(p.done, item.ItemID)
			continue
		}
		if !p.cfg.Router.IsRaw(item.Topic) { // another group filters it
			continue
		}

		own, err := p.readOwn(ctx, item)
		switch notFound := unreadable(err) && !isDenied(err); {
		case notFound && !item.Committed:
		case notFound && !item.Rejected:
			missed = append(missed, item)
		default:
			if err := p.collect(ctx, item, own, err); err != nil {
				return err
			}
		}
	}

	if err := p.saveMissed(ctx, missed); err != nil {
		return err
	}
	if err := p.saveFound(ctx); err != nil {
		return err
	}
	return p.flush(ctx)
}

// collect takes the outcome of the search for an item's own record. It returns only an error that ends the page.
func (p *savePage) collect(ctx context.Context, item *state.UnsavedItem, own *records.Record, err error) error {
	if err != nil {
		return p.noteFailure(ctx, item, err)
	}

	found := foundItem{UnsavedItem: item, own: own}
	if item.Original != nil {
		found.original, _ = topics.ParseRecordAddress(item.Original.Raw) // it only decides the order
	}
	p.found = append(p.found, found)
	p.foundBytes += recordBytes(own.Record)
	if p.foundBytes < maxCopyBytes {
		return nil
	}
	return p.saveFound(ctx)
}

// saveFound reads the originals in the order of their offsets. In that of the items, each would need a fetch of its own.
func (p *savePage) saveFound(ctx context.Context) error {
	found := p.found
	p.found = nil
	p.foundBytes = 0
	slices.SortFunc(found, func(a, b foundItem) int { return compareAddresses(a.original, b.original) })

	for _, item := range found {
		related, err := p.readRelated(ctx, item.UnsavedItem, item.own)
		if err == nil {
			err = p.add(ctx, item.UnsavedItem, item.own, related)
		} else {
			err = p.noteFailure(ctx, item.UnsavedItem, err)
		}
		if err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

// readOwn returns the record that a release or redrive of the item starts from.
func (p *savePage) readOwn(ctx context.Context, item *state.UnsavedItem) (*records.Record, error) {
	if item.Rejected {
		last, err := p.cfg.Store.LastRejections(ctx, []state.Address{{Topic: item.TopicID.String(), Partition: item.Partition, Offset: item.Offset}})
		if err != nil {
			return nil, err
		}
		if last[0] == nil {
			return nil, records.ErrNotKept
		}
		return p.readRejected(ctx, &last[0].RejectedRecord, last[0].RawTopic)
	}

	sum, err := parseSum(item.SHA256)
	if err != nil {
		return nil, err
	}
	arrival := arrivalOfItem(&state.OpenItem{
		ItemID: item.ItemID, TenantFlow: item.TenantFlow, Topic: item.Topic, RecordTime: item.RecordTime,
	})
	arrival.AnyValue = true
	if item.Invalid {
		arrival.Verdict = ledger.Invalid
	}
	return p.outputs.find(ctx, p.records, sum, &arrival)
}

// saveMissed looks for outputs as a release does, by a scan, before their items are given up.
func (p *savePage) saveMissed(ctx context.Context, missed []*state.UnsavedItem) error {
	type source struct {
		raw  string
		kind topics.Kind
	}
	bySource := map[source][]*wanted{}
	all := make([]wanted, len(missed))
	for i, item := range missed {
		raw := topics.RecordAddress{Topic: item.Topic, Partition: item.Partition, Offset: item.Offset}
		all[i] = wanted{item: new(Item), raw: raw, topic: ledger.TopicID(item.TopicID), at: item.RecordTime, sha256: item.SHA256}
		from := source{item.Topic, topics.KindDuplicates}
		if item.Invalid {
			from.kind = topics.KindDeadLetter
		}
		bySource[from] = append(bySource[from], &all[i])
	}
	for from, some := range bySource {
		p.scanFor(ctx, from.raw, from.kind, some)
	}

	for i, item := range missed {
		var own *records.Record
		err := all[i].item.Err
		if err == nil {
			own, err = p.records.Read(ctx, all[i].item.at)
		}
		if err := p.collect(ctx, item, own, err); err != nil {
			return err
		}
	}
	return nil
}

// scanFor is locateHeld, except that an output does not count as gone while an open transaction may hide it.
func (p *savePage) scanFor(ctx context.Context, raw string, kind topics.Kind, all []*wanted) {
	unsure := p.awaitTransactions(ctx, raw, kind)
	ctx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	p.locateHeld(ctx, raw, kind, all)

	for _, w := range all {
		switch {
		case w.found:
		case unsure != nil:
			w.item.Err = unsure
		case ctx.Err() != nil: // a release would not find it either
			w.item.Err = records.ErrNotKept
		}
	}
}

// awaitTransactions returns once all that a raw topic's outputs of one kind have now can be read.
func (p *savePage) awaitTransactions(ctx context.Context, raw string, kind topics.Kind) error {
	ctx, cancel := context.WithTimeout(ctx, transactionWait)
	defer cancel()
	_, outputs, err := p.outputsOf(ctx, raw, kind)
	if err != nil {
		return err
	}

	for _, topic := range outputs {
		written, err := bounds(ctx, topic, p.adm.ListStartOffsets, p.adm.ListEndOffsets)
		if err != nil {
			return err
		}
		err = wait.Until(ctx, 100*time.Millisecond, func() (bool, error) {
			readable, err := p.committed(ctx, topic, time.Time{})
			return slices.EqualFunc(written, readable, func(w, r state.Range) bool { return r.To >= w.To }), err
		})
		if err != nil {
			return fmt.Errorf("waiting for the open transactions of %s: %w", topic, err)
		}
	}
	return nil
}

// noteFailure gives an item up if its record is gone, and otherwise leaves it for another try.
func (p *savePage) noteFailure(ctx context.Context, item *state.UnsavedItem, err error) error {
	address := topics.RecordAddress{Topic: item.Topic, Partition: item.Partition, Offset: item.Offset}
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case !isGone(err):
		p.failure = fmt.Errorf("%s: %w", address, err)
	default:
		p.cfg.Log.Warn("the record of an open review item expired before it was saved; dedup explain says what to do", "record", address.String())
		p.done = append(p.done, item.ItemID)
	}
	return nil
}

// readRelated returns those further records of an item that Kafka still has.
func (p *savePage) readRelated(ctx context.Context, item *state.UnsavedItem, own *records.Record) ([]*records.Record, error) {
	h, err := heldOf(own)
	if err != nil {
		return nil, err
	}

	var related []*records.Record
	var failure error
	note := func(rec *records.Record, err error) {
		if err == nil && rec != nil {
			related = append(related, rec)
		} else if err != nil && !unreadable(err) {
			failure = err
		}
	}
	if p.needsRaw(h, item.Topic) {
		note(p.readRawOf(ctx, h))
	}
	if file, err := p.fileOf(ctx, h, h.Headers); err != nil {
		note(nil, err)
	} else {
		note(file.Record, nil)
	}
	if d := item.Original; d != nil {
		note(p.readDelivered(ctx, &state.Resend{Scope: item.TenantFlow, Document: &state.Document{Flow: d.Flow}}, &d.Delivery))
	}
	return related, failure
}

// needsRaw reports whether an output lacks something that a release or redrive takes from its raw record.
func (p *savePage) needsRaw(h *held, rawTopic string) bool {
	if !h.hasPayload() {
		return true
	}
	if h.Kind != topics.KindDeadLetter {
		return false
	}
	_, err := p.rebuildRaw(h, rawTopic)
	return err != nil
}

func (p *savePage) add(ctx context.Context, item *state.UnsavedItem, own *records.Record, related []*records.Record) error {
	label := records.Label{Signature: p.cfg.Signature, Item: item.ItemID, Tenant: ledger.Tenant(item.TenantFlow)}
	for _, rec := range slices.Concat(related, []*records.Record{own}) {
		switch {
		case rec != own:
			label.Role = state.RoleRelated
		case item.Rejected:
			label.Role = state.RoleRejected
		default:
			label.Role = state.RoleHeld
		}

		parts, err := records.Split(rec, label)
		if err != nil {
			return err
		}
		p.parts = append(p.parts, parts...)
		p.bytes += recordBytes(rec.Record)
	}

	p.done = append(p.done, item.ItemID)
	if p.bytes < maxCopyBytes {
		return nil
	}
	return p.flush(ctx)
}

func (p *savePage) flush(ctx context.Context) error {
	err := p.topic.write(ctx, p.parts)
	p.parts = nil
	p.bytes = 0
	return err
}

func isDenied(err error) bool { return errors.As(err, new(*records.DeniedError)) }

// isGone reports whether Kafka has no such record.
func isGone(err error) bool {
	return errors.Is(err, records.ErrNotKept) || errors.As(err, new(*records.AbsentError)) ||
		hasCode(err, client.CodeNotFound) || hasCode(err, client.CodePayloadExpired)
}
