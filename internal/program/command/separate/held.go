package separate

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/config/clients"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// message is one payload of one tenant's key.
type message struct {
	owner   topics.Scope
	key     string
	payload [sha256.Size]byte
}

// heldCopy is the first held record of a message.
type heldCopy struct {
	message
	raw      topics.RecordAddress
	value    topics.RecordAddress // in duplicates, or in raw if that copy has none
	original string               // the raw address of the record that held it back
	inReview bool
	nth      int64 // among the duplicates of its key
}

// item names the review item that equal changed copies share, whatever their tenants.
type item struct {
	original string
	payload  [sha256.Size]byte
}

func (h *heldCopy) item() item { return item{h.original, h.payload} }

// heldCopies are the duplicates of the old scope, and what clean says about them.
type heldCopies struct {
	all       []heldCopy
	delivered map[message]bool
	heldAgain map[message]bool        // in its own scope
	appended  map[string]bool         // by raw address; see noteAppended
	openers   map[item]heldCopy       // the copy by whose address an item is known
	owners    map[string]topics.Scope // by heldCopy.original; zero if clean no longer has it
}

func newHeldCopies() heldCopies {
	return heldCopies{
		openers: map[item]heldCopy{}, owners: map[string]topics.Scope{},
		delivered: map[message]bool{}, heldAgain: map[message]bool{}, appended: map[string]bool{},
	}
}

func (s *separation) noteHeld(o *output) error {
	if s.isFormer(o.Scope) {
		s.held.add(o)
	} else {
		s.held.heldAgain[message{o.owner, o.Key, o.PayloadSHA256}] = true
	}
	return nil
}

func (h *heldCopies) add(o *output) {
	m := message{o.owner, o.Key, o.PayloadSHA256}
	if _, known := h.delivered[m]; known {
		return
	}
	original, _ := topics.Last(o.record.Headers, topics.HeaderFirstOrigin)
	held := heldCopy{message: m, raw: o.Origin, value: o.Origin, original: string(original)}
	held.nth = o.DuplicateNumber
	held.inReview = ledger.OutcomeOf(o.Verdict, o.Reason) == ledger.OutcomeReview
	if !o.Reference {
		held.value = topics.RecordAddress{Topic: o.record.Topic, Partition: o.record.Partition, Offset: o.record.Offset}
	}

	if opener, known := h.openers[held.item()]; held.inReview && (!known || held.nth < opener.nth) {
		h.openers[held.item()] = held
	}
	h.all = append(h.all, held)
	h.delivered[m] = false
	h.owners[held.original] = topics.Scope{}
}

func (h *heldCopies) noteDelivery(o *output) {
	m := message{o.owner, o.Key, o.PayloadSHA256}
	if _, isHeld := h.delivered[m]; isHeld {
		h.delivered[m] = true
	}
	if _, holds := h.owners[o.Origin.String()]; holds {
		h.owners[o.Origin.String()] = o.owner
	}
}

// resendHeld appends the records that another scope's message has held back to the raw topic. A
// release would keep their old scope, and would not register their keys in the new one.
func (s *separation) resendHeld(ctx context.Context) error {
	c := s.Config
	reader := records.New(records.Config{
		Client: s.clientOptions(), Router: s.router, Principal: clients.Principal(c.Kafka), Timeout: recordTimeout,
	})
	defer reader.Close()
	ctx = records.KeepBatches(ctx)

	slices.SortFunc(s.held.all, func(a, b heldCopy) int { // in the order in which they came
		return cmp.Or(cmp.Compare(a.raw.Partition, b.raw.Partition), cmp.Compare(a.raw.Offset, b.raw.Offset))
	})
	for n := range s.held.all {
		s.Progress("sending held records", int64(n), int64(len(s.held.all)))
		held := &s.held.all[n]
		inOthersItem := held.inReview && s.held.openers[held.item()].owner != held.owner
		switch first := s.held.owners[held.original]; {
		case s.held.delivered[held.message], s.held.heldAgain[held.message], first == held.owner && !inOthersItem:
		case s.held.appended[held.raw.String()]:
			s.noteObsolete(held)
		case first == topics.Scope{}:
			s.leave(held, "its original has left clean, so it may be a resend")
		default:
			if err := s.resend(ctx, reader, held); err != nil {
				return fmt.Errorf("sending %s again: %w", held.raw, err)
			}
		}
	}
	return nil
}

func (s *separation) leave(held *heldCopy, why string) {
	s.report.Undecided = append(s.report.Undecided, Undecided{Place: held.raw.String(), Scope: held.owner.String(), Why: why})
}

func (s *separation) resend(ctx context.Context, reader *records.Reader, held *heldCopy) error {
	found, err := reader.Read(ctx, held.value)
	isGone := errors.As(err, new(*records.AbsentError)) || err == nil && sha256.Sum256(found.Value) != held.payload
	if isGone {
		s.leave(held, "it was held wrongly, but its payload has expired; ask the producer to send it again")
		return nil
	} else if err != nil {
		return err
	}

	if !s.DryRun {
		// It gets a new timestamp. With the old one, retention could delete it before the filter reads it.
		rec := &kgo.Record{Topic: s.Topic, Partition: held.raw.Partition, Key: found.Key, Value: found.Value, Headers: headersOf(found, held)}
		rec.Headers = append(slices.Clip(rec.Headers), kgo.RecordHeader{Key: headerCopyOf, Value: []byte(held.raw.String())})
		sending, cancel := context.WithTimeout(ctx, recordTimeout)
		defer cancel()
		if err := s.kafka.ProduceSync(sending, rec).FirstErr(); err != nil {
			return clients.ExplainKafka(s.Config.Kafka, err)
		}
	}
	s.report.Resent = append(s.report.Resent, held.raw.String())
	s.noteObsolete(held)
	return nil
}

func (s *separation) noteObsolete(held *heldCopy) {
	if s.held.openers[held.item()].raw == held.raw {
		s.report.Obsolete = append(s.report.Obsolete, held.raw.String())
	}
}

// headersOf restores the producer's headers. An output has the producer's dedup-key only as its
// key, and a flow that does not read that header ignores it.
func headersOf(found *records.Record, held *heldCopy) []kgo.RecordHeader {
	if held.value == held.raw {
		return found.Headers
	}
	return append(slices.Clip(topics.InputHeaders(found.Record)), kgo.RecordHeader{Key: topics.HeaderKey, Value: []byte(held.key)})
}
