package actions

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/core/state"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// readerOf returns the reader of the flow that a held record came on.
func (s *Service) readerOf(r *state.Resend) container.Reader {
	if s.cfg.Planner == nil {
		return container.Reader{}
	}
	return s.cfg.Planner.Rules.Reader(r.TenantFlow)
}

// checkBatch refuses the release of a batch that would deliver one of its documents again.
func (s *Service) checkBatch(ctx context.Context, rec *kgo.Record, r *state.Resend) (deliveredAt time.Time, err error) {
	if r.Kind != state.KindRelease || r.Again {
		return time.Time{}, nil
	}
	batch := s.readerOf(r).Batch(rec.Value)
	if batch.Messages < 2 {
		return s.checkDocument(ctx, batch, r)
	}
	why, at, err := s.sharedWithVersion(ctx, batch, *r)
	if why == "" && err == nil {
		why, at, err = s.deliveredAlone(ctx, batch, rec, r.Raw.Topic)
	}
	if why == "" || err != nil {
		return time.Time{}, err
	}
	return at, refuse(client.CodeActionConflict, "this batch of %d documents %s. A release sends the whole batch, so it needs --again. "+
		"Otherwise ask the partner for only the new and corrected documents; dedup init --split avoids this", batch.Messages, fmt.Sprintf(why, at.UTC().Format(time.RFC3339)))
}

// checkDocument refuses a single document that went to clean inside a batch.
func (s *Service) checkDocument(ctx context.Context, document *split.Batch, r *state.Resend) (deliveredAt time.Time, err error) {
	if document.Messages == 0 || r.Matched == "" || s.cfg.Router.Intake(r.Raw.Topic) == "" {
		return time.Time{}, nil
	}
	why, at, err := s.sharedWithVersion(ctx, document, *r)
	if why != repeats {
		return time.Time{}, err
	}
	return at, refuse(client.CodeActionConflict, "this document went to clean in a batch at %s; release --again sends it once more", at.UTC().Format(time.RFC3339))
}

const repeats = "repeats some that went to clean at %s"

// deliveries yields each delivered version of the message that r releases, or an error. Under a hash mode
// that no row has, the ledger names them all; see lookUp.
func (s *Service) deliveries(ctx context.Context, r state.Resend) iter.Seq2[*state.Delivery, error] {
	document := *r.Document
	document.Mode = "parts"
	document.Canonical = r.SHA256
	document.Compared = map[string]*bool{}
	r.Document = &document

	return func(yield func(*state.Delivery, error) bool) {
		for {
			held, err := s.cfg.Store.Held(ctx, &r, state.StepLook)
			if err != nil {
				yield(nil, err)
				return
			}
			if held.Compare == nil || !yield(held.Compare, nil) || held.Compare.Last {
				return
			}
			document.Compared[held.Compare.SHA256] = new(false)
		}
	}
}

// sharedWithVersion compares a batch with each delivered version of its message.
func (s *Service) sharedWithVersion(ctx context.Context, batch *split.Batch, r state.Resend) (why string, at time.Time, err error) {
	if r.Document == nil {
		return "may repeat some that went to clean at %s, under other rules", r.FirstSeenAt, nil
	}
	for d, err := range s.deliveries(ctx, r) {
		if err != nil {
			return "", at, err
		}
		delivered, err := s.readDelivered(ctx, &r, d)
		if unreadable(err) {
			return "may repeat some that went to clean at %s, in a record that can no longer be read", d.At, nil
		} else if err != nil {
			return "", at, err
		}
		if other := s.readerOf(&r).Batch(delivered.Value); batch.Messages+other.Messages > 2 && batch.Shares(other) {
			return repeats, d.At, nil
		}
	}
	return "", at, nil
}

// deliveredAlone looks for the batch's documents under the keys that each has by itself.
func (s *Service) deliveredAlone(ctx context.Context, batch *split.Batch, rec *kgo.Record, raw string) (why string, at time.Time, err error) {
	if s.cfg.Planner == nil {
		return "", at, nil
	}
	decode, store := s.cfg.Decoder(raw), s.cfg.Planner.Ledger
	var regs []ledger.Registration
	for part := range batch.Documents() {
		regs = append(regs, decode(&kgo.Record{Key: rec.Key, Headers: rec.Headers, Value: part}, ledger.Origin{}))
	}
	for chunk := range slices.Chunk(regs, ledger.MaxKafkaChunk) {
		if same, err := store.SamePayload(ctx, ledger.LookupsOf(chunk)); err != nil || len(same) > 0 {
			return "repeats some that went to clean by themselves before %s", time.Now(), err
		}
	}
	return "", at, nil
}

// restoreFile undoes the split stage's refusal of a record that is being redriven. In place of
// a notice it puts the file that the notice names.
func (s *Service) restoreFile(ctx context.Context, h *held, rec *kgo.Record) error {
	if _, refused := topics.Last(rec.Headers, split.HeaderRefused); !refused {
		return nil
	}
	rec.Headers = slices.DeleteFunc(rec.Headers, func(h kgo.RecordHeader) bool { return h.Key == split.HeaderRefused })
	want, _ := topics.Last(rec.Headers, split.HeaderSHA256)
	isFile := func(value []byte) bool {
		sum := sha256.Sum256(value)
		return hex.EncodeToString(sum[:]) == string(want)
	}
	if _, isPart := topics.Last(rec.Headers, split.HeaderPart); isPart || isFile(rec.Value) {
		return nil
	}
	file, err := s.fileOf(ctx, h, rec.Headers)
	if errors.Is(err, records.ErrUnavailable) {
		return err
	}
	if err != nil || !isFile(file.Value) {
		return refuse(client.CodePayloadExpired, "the dead letter is a notice, and the dead-letter topic does not have its file; have the file sent again")
	}
	rec.Key, rec.Value, rec.Headers = file.Key, file.Value, topics.InputHeaders(file.Record.Record)
	setHeader(rec, split.HeaderOrigin, file.out.Origin.String())
	return nil
}

// fileOf returns the record that the headers of the notice h name as its file.
func (s *Service) fileOf(ctx context.Context, h *held, headers []kgo.RecordHeader) (*held, error) {
	address, _ := topics.Last(headers, split.HeaderCopy)
	at, err := topics.ParseRecordAddress(string(address))
	if err != nil {
		return nil, records.ErrNotKept
	}
	file, err := s.readHeld(ctx, at)
	if isRefused(err) || err == nil && (file.Kind != topics.KindDeadLetter || file.out.Scope != h.out.Scope) { // any producer can write a notice
		return nil, records.ErrNotKept
	}
	return file, err
}

// partsOf yields what is sent for rec. In a splitting hub, a redriven file is split as by the stage.
func (s *Service) partsOf(ctx context.Context, rec *kgo.Record, r *state.Resend) (iter.Seq[*kgo.Record], error) {
	if s.cfg.Router.Intake(rec.Topic) == "" {
		return slices.Values([]*kgo.Record{rec}), nil
	}
	origin, found := topics.Last(rec.Headers, split.HeaderOrigin)
	if !found {
		origin = []byte(topics.RecordAddress(r.Raw).String())
	}
	file, err := s.cfg.Planner.Plan(ctx, rec, string(origin))
	if err != nil {
		return nil, err
	}
	return file.Records(), nil
}

// decodeFirst returns the registration of the first valid record that is sent for rec, or else of the last.
func (s *Service) decodeFirst(ctx context.Context, rec *kgo.Record, r *state.Resend) (reg ledger.Registration, err error) {
	parts, err := s.partsOf(ctx, rec, r)
	if err == nil {
		parts(func(first *kgo.Record) bool {
			reg = s.cfg.Decoder(rec.Topic)(first, ledger.Origin{})
			return len(reg.Keys) == 0
		})
	}
	return reg, err
}
