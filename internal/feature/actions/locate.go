package actions

import (
	"context"
	"encoding/hex"
	"errors"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/core/state"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/ledger"
	"dedupledger/topics"
)

const searchTimeout = 45 * time.Second

// wanted is a raw record whose held copy is searched for.
type wanted struct {
	item   *Item
	raw    topics.RecordAddress // by topic name
	topic  ledger.TopicID
	reused bool                 // another topic has had that name
	at     time.Time            // zero if the record has expired
	sha256 string               // "" if it is unknown
	reg    *ledger.Registration // nil if the record has expired
	found  bool
}

// matches reports whether out is the output of the record. Outputs of release 0.1.0 have no
// topic ID, so only the hash tells them from those of another topic of that name.
func (w *wanted) matches(out *topics.Output) bool {
	if out.Origin.Offset != w.raw.Offset || out.Origin.Partition != w.raw.Partition || !out.MayBeFrom(w.raw.Topic, w.topic) {
		return false
	}
	if w.sha256 == "" {
		return out.TopicID == w.topic || !w.reused
	}
	return w.sha256 == hex.EncodeToString(out.PayloadSHA256[:])
}

func (w *wanted) foundAt(held topics.RecordAddress) {
	w.found = true
	w.item.at = held
	w.item.RawTopicID = uuid.UUID(w.topic)
}

// locate replaces the raw addresses among items with those of their held copies.
func (s *Service) locate(ctx context.Context, q *Request, items []Item) {
	if q.Kind == state.KindRelease {
		s.locateRejected(ctx, q, items)
	}

	var described []*wanted
	for i := range items {
		it := &items[i]
		if kind := s.cfg.Router.Kind(it.at.Topic); it.Err != nil || kind != topics.KindRaw && kind != topics.KindNone {
			continue
		}
		w := &wanted{item: it, raw: it.at}
		if it.Err = s.describe(ctx, q, w); it.Err == nil && !w.found {
			described = append(described, w)
		}
		records.EndTurn(ctx)
	}
	holder := heldIn(q.Kind, q.AsIs)
	s.refuseByVerdict(ctx, holder, described)

	byTopic := map[string][]*wanted{}
	for _, w := range described {
		if w.item.Err == nil {
			byTopic[w.raw.Topic] = append(byTopic[w.raw.Topic], w)
		}
	}
	ctx, cancel := context.WithTimeoutCause(ctx, searchTimeout,
		refuse(client.CodeSearchTimeout, "the held copy was not found within %s; name its address in %s", searchTimeout, holder))
	defer cancel()
	for topic, all := range byTopic {
		s.locateHeld(ctx, topic, holder, all)
	}
}

// locateHeld gives the items of one raw topic the addresses of their held copies, or an error.
func (s *Service) locateHeld(ctx context.Context, topic string, holder topics.Kind, all []*wanted) {
	err := s.locateSaved(ctx, holder, all)
	all = slices.DeleteFunc(slices.Clone(all), func(w *wanted) bool { return w.found })
	if err == nil && len(all) > 0 {
		err = s.search(ctx, topic, holder, all)
	}

	for _, w := range all {
		switch {
		case w.found:
		case err != nil:
			w.item.Err = err
		case w.at.IsZero():
			w.item.Err = refuse(client.CodePayloadExpired, "the raw record %s has expired, and %s has no copy of it", w.raw, holder)
		default:
			w.item.Err = refuse(client.CodeNotFound, "%s has no committed copy of %s: it has another verdict or none yet, or the copy has expired", holder, w.raw)
		}
	}
}

// locateSaved asks the index of the items topic, which saves the scan.
func (s *Service) locateSaved(ctx context.Context, holder topics.Kind, all []*wanted) error {
	queries := make([]state.SavedQuery, len(all))
	for i, w := range all {
		item := state.ItemID{TopicID: uuid.UUID(w.topic), Partition: w.raw.Partition, Offset: w.raw.Offset}
		queries[i] = state.SavedQuery{Item: item, Role: state.RoleHeld}
	}
	sources, err := s.cfg.Store.SavedSources(ctx, queries)
	if err != nil {
		return err
	}

	for i, source := range sources {
		if source == nil {
			continue
		}
		w := all[i]
		if h, err := s.readHeld(ctx, topics.RecordAddress(*source)); err == nil && h.Kind == holder && w.matches(&h.out) {
			w.foundAt(topics.RecordAddress(*source))
		} else if errors.Is(err, records.ErrUnavailable) || isDenied(err) {
			return err
		}
		records.EndTurn(ctx)
	}
	return nil
}

// describe reads the raw record, if it still exists, to narrow the search.
func (s *Service) describe(ctx context.Context, q *Request, w *wanted) error {
	rec, err := s.readRaw(ctx, w)
	if rec == nil {
		return err
	}
	if w.found = rec.Kind != topics.KindRaw; w.found {
		return nil // an output, named by its topic ID
	}
	reg := s.cfg.Decoder(rec.Topic)(rec.Record, rec.Origin())
	if !q.maySee(reg.TenantFlow) {
		return ErrHidden
	}
	w.item.Scope = reg.TenantFlow
	w.raw.Topic = rec.Topic
	w.topic = rec.TopicID
	w.at, w.sha256 = rec.Timestamp, hex.EncodeToString(reg.PayloadSHA256[:])
	w.reg = &reg
	return nil
}

// refuseByVerdict refuses the records that have no held copy of the wanted kind, which spares them the search.
func (s *Service) refuseByVerdict(ctx context.Context, holder topics.Kind, all []*wanted) {
	byTopic := map[ledger.TopicID][]*wanted{}
	for _, w := range all {
		if w.reg != nil {
			byTopic[w.topic] = append(byTopic[w.topic], w)
		}
	}

	for _, some := range byTopic {
		regs := make([]ledger.Registration, len(some))
		for i, w := range some {
			regs[i] = *w.reg
		}
		verdicts, err := s.cfg.Store.Verdicts(ctx, regs, time.Unix(0, 0))
		for i, w := range some {
			if err != nil {
				w.item.Err = err
			} else {
				w.item.Err = refusalOf(&verdicts[i], w.raw, holder)
			}
		}
	}
}

func refusalOf(v *state.Verdict, raw topics.RecordAddress, holder topics.Kind) error {
	const remedy = "if the consumer did not process it, use dedup reject first. If clean has lost it, dedup replay sends it again"
	switch {
	case v.Verdict == ledger.New:
		return refuse(client.CodeActionConflict, "%s was NEW and went to clean; %s", raw, remedy)
	case v.Verdict == ledger.Invalid && holder != topics.KindDeadLetter:
		return refuse(client.CodeNotFound, "%s is a dead letter, and no duplicate: redrive checks it again, and release --as-is delivers it unchecked", raw)
	case v.Correction:
		return refuse(client.CodeActionConflict, "%s went to clean as a correction; %s", raw, remedy)
	}
	return nil
}

// readRaw returns the record that the ledger knows at w's address, or nil if retention or the
// deletion of its topic has removed it.
func (s *Service) readRaw(ctx context.Context, w *wanted) (*records.Record, error) {
	known, err := s.rawTopic(ctx, w.raw)
	if err != nil {
		return nil, err
	}
	rec, err := s.records.Read(ctx, w.raw)
	absent, isAbsent := errors.AsType[*records.AbsentError](err)
	if known == nil || err != nil && !isAbsent {
		if isAbsent && absent.Why == records.Gone && s.cfg.Router.IsRaw(w.raw.Topic) {
			return nil, nil //nolint:nilnil // the held copy may suffice
		}
		return rec, err
	}
	w.raw.Topic, w.topic, w.reused, w.sha256 = known.Name, ledger.TopicID(known.ID), known.Reused, known.SHA256
	if rec != nil && rec.TopicID == w.topic {
		return rec, nil
	}
	// The name may belong to a topic that the filter has not seen yet.
	rec, err = s.records.Read(ctx, topics.RecordAddress{Topic: known.ID.String(), Partition: w.raw.Partition, Offset: w.raw.Offset})
	if gone, is := errors.AsType[*records.AbsentError](err); is && (gone.Why == records.Gone || gone.Why == records.NoTopic) {
		return nil, nil //nolint:nilnil // the held copy may suffice
	}
	return rec, err
}

// search scans a raw topic's outputs of one kind. A copy normally has the partition and
// timestamp of its raw record, so it looks there first.
func (s *Service) search(ctx context.Context, raw string, kind topics.Kind, all []*wanted) error {
	release, err := s.scanTurn(ctx)
	if err != nil {
		return err
	}
	defer release()
	l, outputs, err := s.outputsOf(ctx, raw, kind)
	if err != nil {
		return err
	}
	for _, w := range all {
		if w.topic == (ledger.TopicID{}) {
			w.topic, _ = l.ID(raw)
		}
	}
	earliest := slices.MinFunc(all, func(a, b *wanted) int { return a.at.Compare(b.at) }).at
	for pass, since := range []time.Time{earliest, {}} {
		for _, topic := range outputs {
			ranges, err := s.committed(ctx, topic, since)
			if err != nil {
				return err
			}
			if pass == 0 && l.Count(topic) == l.Count(raw) {
				ranges = slices.DeleteFunc(ranges, func(r state.Range) bool {
					return !slices.ContainsFunc(all, func(w *wanted) bool { return w.raw.Partition == r.Partition })
				})
			}
			if err := s.scan(ctx, ranges, scanBatch, func(recs []*kgo.Record) error { return match(recs, all) }); err != nil {
				return err
			}
		}
	}
	return nil
}

// outputsOf lists a raw topic's outputs of one kind.
func (s *Service) outputsOf(ctx context.Context, raw string, kind topics.Kind) (*topics.Layout, []string, error) {
	route, err := s.cfg.Router.Route(raw)
	if err != nil {
		return nil, nil, refuse(client.CodeActionConflict, "%v", err)
	}
	l, err := topics.FetchOutputs(ctx, s.adm, []*topics.Route{route})
	if err != nil {
		return nil, nil, err
	}
	return l, slices.DeleteFunc(l.Outputs(route), func(name string) bool { return s.cfg.Router.Kind(name) != kind }), nil
}

// match returns errStop once all records are found.
func match(recs []*kgo.Record, all []*wanted) error {
	for _, rec := range recs {
		out, err := topics.ReadOutput(rec)
		if err != nil {
			continue
		}
		for _, w := range all {
			if !w.found && w.matches(&out) {
				w.foundAt(addressOf(rec))
			}
		}
	}
	if slices.ContainsFunc(all, func(w *wanted) bool { return !w.found }) {
		return nil
	}
	return errStop
}

// scanTurn bounds the fetch buffers that concurrent requests hold.
func (s *Service) scanTurn(ctx context.Context) (release func(), err error) {
	select {
	case s.scans <- struct{}{}:
		return func() { <-s.scans }, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}
