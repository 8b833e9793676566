package records

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/state"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// SavedIndex finds the records of review items in the items topic. cold.ActionStore documents the methods.
type SavedIndex interface {
	SavedParts(ctx context.Context, at state.Address) ([]state.SavedPart, error)
	SavedSources(ctx context.Context, queries []state.SavedQuery) ([]*state.Address, error)
}

// orSaved returns the record that was saved from an address, or absent if there is none.
func (r *Reader) orSaved(ctx context.Context, client *kgo.Client, absent *AbsentError) (*Record, error) {
	if r.cfg.Saved == nil || !slices.Contains([]Why{Gone, NoTopic, Hole}, absent.Why) {
		return nil, absent
	}
	parts, err := r.cfg.Saved.SavedParts(ctx, state.Address(absent.Place))
	if err != nil {
		return nil, err
	}
	if len(parts) == 0 {
		return nil, absent
	}

	// A name means today's topic. Another topic may have had it when the record was saved.
	source := topics.RecordAddress(parts[0].Source)
	today, err := timed(ctx, r.cfg.Timeout, func(ctx context.Context) (partitionInfo, error) {
		return r.find(ctx, client, source, r.cfg.Router.Kind)
	})
	if err != nil && !errors.As(err, new(*AbsentError)) {
		return nil, err
	}
	if absent.Place.Topic == source.Topic {
		parts = slices.DeleteFunc(parts, func(p state.SavedPart) bool { return ledger.TopicID(p.SourceTopicID) != today.id })
	}
	if len(parts) == 0 || len(parts) != parts[0].Parts {
		return nil, absent
	}

	kind := r.cfg.Router.Kind(source.Topic)
	rec, err := r.readParts(ctx, client, parts)
	switch {
	case errors.As(err, new(*AbsentError)), kind == topics.KindNone:
		return nil, absent
	case errors.As(err, new(*DeniedError)) && kind == topics.KindRaw: // an output may have its payload
		return nil, absent
	case err != nil:
		return nil, err
	}

	rec.Kind = kind
	if rec.TopicID != today.id && kind != topics.KindRaw {
		rec.formerName = rec.Topic
		rec.Topic = rec.TopicID.String() // so that its address can be read again
	}
	return r.handOut(ctx, rec)
}

func (r *Reader) readParts(ctx context.Context, client *kgo.Client, parts []state.SavedPart) (*Record, error) {
	if len(parts) > 1 {
		if err := TakeTurn(ctx); err != nil {
			return nil, err
		}
	}

	var whole []byte
	var label *Label
	for i := range parts {
		rec, err := r.readPart(ctx, client, topics.RecordAddress(parts[i].At))
		if err != nil {
			return nil, err
		}
		if label = LabelOf(rec.Record); label == nil || string(rec.Key) != parts[i].Key { // the topic was replaced
			return nil, &AbsentError{Place: topics.RecordAddress(parts[i].At), Why: Hole}
		}
		whole = append(whole, rec.Value...)
	}

	rec, err := joined(whole)
	if err != nil {
		return nil, fmt.Errorf("decoding the saved record %s: %w", topics.RecordAddress(parts[0].At), err)
	}
	rec.Topic = label.Source.Topic
	rec.Partition = label.Source.Partition
	rec.Offset = label.Source.Offset
	rec.LeaderEpoch = label.Epoch
	rec.Timestamp = time.UnixMilli(label.Millis)
	return &Record{Record: rec, TopicID: ledger.TopicID(label.SourceTopicID)}, nil
}

// readPart is the only read that may address the items topic, which has no kind of its own.
func (r *Reader) readPart(ctx context.Context, client *kgo.Client, at topics.RecordAddress) (*Record, error) {
	if rec := keptIn(ctx).find(at); rec != nil {
		return rec, nil
	}
	return r.readFromLeader(ctx, client, at, func(string) topics.Kind { return topics.KindDuplicates })
}

// savedPayload is FindPayload among the saved records. It returns nil and no error if none has the payload.
func (r *Reader) savedPayload(ctx context.Context, sum [32]byte, arrivals []Arrival) (*Record, error) {
	queries := make([]state.SavedQuery, len(arrivals))
	for i := range arrivals {
		queries[i] = arrivals[i].savedAs(sum)
	}
	sources, err := r.cfg.Saved.SavedSources(ctx, queries)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}

	for _, source := range sources {
		if source == nil {
			continue
		}
		if rec, err := r.Read(ctx, topics.RecordAddress(*source)); !errors.As(err, new(*AbsentError)) {
			return rec, err
		}
	}
	return nil, nil //nolint:nilnil // the search's own result stands
}

func (a *Arrival) savedAs(sum [32]byte) state.SavedQuery {
	q := state.SavedQuery{
		Item: state.ItemID{TopicID: uuid.UUID(a.Origin.Topic), Partition: a.Origin.Partition, Offset: a.Origin.Offset},
		Role: state.RoleHeld, SHA256: hex.EncodeToString(sum[:]),
	}
	if a.wentToClean() {
		q.Role = state.RoleRejected
	}
	if !a.OwnOutput {
		q.Tenant = a.Scope.Tenant
	}
	return q
}
