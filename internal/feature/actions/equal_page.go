package actions

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/core/state"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/internal/keys/diff"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// maxCopyBytes limits the held copies that wait in memory for their deliveries.
const maxCopyBytes = 4 << 20

// itemPage compares one page of open items with their last deliveries.
type itemPage struct {
	*Comparer
	activated *Activated
	rules     Rules // the activated ones

	results []state.ItemResult
	hashes  []state.ItemHash // of the items that differ from their delivery
	pairs   []state.ItemPair
	failure error // of an item that has no result, and is worth another try
}

func (c *Comparer) newPage(activated *Activated) *itemPage {
	own := *c
	own.Service = c.forPage()
	return &itemPage{Comparer: &own, activated: activated, rules: activated.PageRules()}
}

// itemCopy is an open item with its held copy.
type itemCopy struct {
	*state.OpenItem
	record      *kgo.Record
	deliveredAt topics.RecordAddress
}

// compare reads the copies in the order of their offsets, and then the deliveries in the order of theirs.
// Retries come in any order, so reading pair by pair would fetch a batch for each item.
func (p *itemPage) compare(ctx context.Context, items []state.OpenItem) {
	var copies []itemCopy
	size := 0

	for i := range items {
		item := &items[i]
		if item.Last == nil {
			p.note(ctx, item, false, nil)
			continue
		}
		if item.Last.Waits || ctx.Err() != nil {
			continue
		}

		held, err := p.readCopy(ctx, item)
		if err != nil {
			p.note(ctx, item, false, err)
			continue
		}

		copies = append(copies, held)
		size += recordBytes(held.record)
		if size > maxCopyBytes {
			p.compareCopies(ctx, copies)
			copies = nil
			size = 0
		}
	}
	p.compareCopies(ctx, copies)
}

func recordBytes(rec *kgo.Record) int {
	size := len(rec.Key) + len(rec.Value)
	for _, h := range rec.Headers {
		size += len(h.Key) + len(h.Value)
	}
	return size
}

func compareAddresses(a, b topics.RecordAddress) int {
	return cmp.Or(strings.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Offset, b.Offset))
}

func (p *itemPage) compareCopies(ctx context.Context, copies []itemCopy) {
	slices.SortFunc(copies, func(a, b itemCopy) int { return compareAddresses(a.deliveredAt, b.deliveredAt) })

	for i := 0; i < len(copies) && ctx.Err() == nil; i++ {
		equal, err := p.equalsDelivery(ctx, &copies[i])
		p.note(ctx, copies[i].OpenItem, equal, err)
	}
}

// note stores an item's result. If a payload is gone for good, the item stays open and is not read again.
func (p *itemPage) note(ctx context.Context, item *state.OpenItem, equal bool, err error) {
	if err != nil && (!unreadable(err) || ctx.Err() != nil) {
		p.failure = fmt.Errorf("%s/%d/%d: %w", item.Topic, item.Partition, item.Offset, err)
		return
	}

	result := state.ItemResult{ItemID: item.ItemID, HashRules: p.activated.Set.HashRules(item.TenantFlow)}
	if equal && err == nil {
		result.Equals = item.Last.Name
	}
	p.results = append(p.results, result)
}

func (p *itemPage) readCopy(ctx context.Context, item *state.OpenItem) (itemCopy, error) {
	deliveredAt, err := topics.ParseRecordAddress(item.Last.Raw)
	if err != nil {
		return itemCopy{}, err
	}
	rec, err := p.readItem(ctx, item)
	return itemCopy{OpenItem: item, record: rec, deliveredAt: deliveredAt}, err
}

// readItem takes an item's record from raw, or else from duplicates.
func (p *itemPage) readItem(ctx context.Context, item *state.OpenItem) (*kgo.Record, error) {
	sum, err := parseSum(item.SHA256)
	if err != nil {
		return nil, err
	}

	raw := topics.RecordAddress{Topic: item.TopicID.String(), Partition: item.Partition, Offset: item.Offset}
	rec, err := p.readPayload(ctx, raw, sum)
	if rec == nil && err == nil {
		rec, err = p.records.FindPayload(ctx, sum, []records.Arrival{arrivalOfItem(item)})
	}
	if err != nil {
		return nil, err
	}
	return asSent(rec), nil
}

func arrivalOfItem(item *state.OpenItem) records.Arrival {
	scope, _ := topics.ParseScope(item.TenantFlow) // a DRIFT has a valid one
	return records.Arrival{
		Scope: scope, Topic: item.Topic, Verdict: ledger.Drift, DecidedAt: item.SeenAt, RecordTime: item.RecordTime, OwnOutput: true,
		Origin: ledger.Origin{Ingress: ledger.IngressKafka, Topic: ledger.TopicID(item.TopicID), Partition: item.Partition, Offset: item.Offset},
	}
}

// asSent returns a raw record, or an output as its producer has sent it.
func asSent(rec *records.Record) *kgo.Record {
	if rec.Kind == topics.KindRaw {
		return rec.Record
	}

	sent := asProduced(rec.Record)
	if key, _ := topics.Last(rec.Headers, topics.HeaderKey); strings.HasPrefix(string(key), "hdr:") {
		setHeader(sent, topics.HeaderKey, string(key))
	}
	return sent
}

// equalsDelivery reports whether the consumer has what an item would bring.
func (p *itemPage) equalsDelivery(ctx context.Context, held *itemCopy) (bool, error) {
	r := &state.Resend{Scope: held.TenantFlow, Raw: state.Address{Topic: held.Topic}, Document: &state.Document{Flow: held.Last.Flow}}
	found, err := p.readDelivered(ctx, r, &held.Last.Delivery)
	if err != nil {
		return false, err
	}
	delivered := asSent(found)

	equal, err := p.hashesAlike(held, delivered)
	if !equal && err == nil {
		p.rehash(held)
	}
	return equal && p.keepsAccounts(ctx, held, delivered), err
}

// hashesAlike reports whether the activated rules and those of this process call the copy a resend of a record.
func (p *itemPage) hashesAlike(held *itemCopy, delivered *kgo.Record) (bool, error) {
	// This process may run with a later edit that nobody has activated, such as one that takes a hash_ignore back.
	for _, decoder := range []func(string) Decoder{p.rules.Decoder, p.cfg.Decoder} {
		if equal, err := isResend(decoder, held, delivered); !equal {
			return false, err
		}
	}
	return true, nil
}

// isResend reports whether a set of rules gives the copy a key and the hash of the delivered record.
func isResend(decoder func(rawTopic string) Decoder, held *itemCopy, delivered *kgo.Record) (bool, error) {
	// A record without an ID is keyed by its origin, so the two must not have the same.
	own := decoder(held.Topic)(held.record, ledger.Origin{Offset: 1})
	theirs := decoder(held.Last.Topic)(delivered, ledger.Origin{Offset: 2})
	if own.Reason == topics.CodeRegistryUnavailable || theirs.Reason == topics.CodeRegistryUnavailable {
		return false, errNoSchema()
	}
	if !shareKey(own.Keys, theirs.Keys) { // the key that joined them was wrong
		return false, nil
	}

	document := documentOf(&own)
	if slices.Contains(document.Observed, held.Last.Flow) { // see dedup_only_observed
		return false, nil
	}

	c := comparison{decoder: decoder, topic: held.Topic, document: document, copy: func() (*kgo.Record, error) { return held.record, nil }}
	equal, err := c.equals(delivered, &theirs)
	return equal != nil && *equal, err
}

func shareKey(a, b []ledger.Key) bool {
	return slices.ContainsFunc(a, func(x ledger.Key) bool {
		return slices.ContainsFunc(b, func(y ledger.Key) bool { return x.Scope == y.Scope && x.Key == y.Key })
	})
}

// keepsAccounts looks at the fields that hash_ignore leaves out too. It is false if not all fields can be read.
func (p *itemPage) keepsAccounts(ctx context.Context, held *itemCopy, delivered *kgo.Record) bool {
	avro := diff.Avro(func(payload []byte) []byte { return p.Avro(ctx, payload) })
	reader := p.activated.Set.Reader(held.TenantFlow)

	changes := diff.Compare(avro.Open(reader, delivered.Value), avro.Open(reader, held.record.Value))
	if changes.Bank == client.BankUnchecked {
		return !changes.Incomplete
	}
	return changes.Bank != client.BankChanged
}
