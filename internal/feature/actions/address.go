package actions

import (
	"context"
	"strings"

	"dedupledger/client"
	"dedupledger/internal/core/state"
	"dedupledger/topics"
)

// rawTopic returns the raw topic in which the filter decided the record at an address, or
// nil. A recreated topic reuses addresses, so a name that fits several records is refused.
func (s *Service) rawTopic(ctx context.Context, at topics.RecordAddress) (*state.RawTopic, error) {
	if kind := s.cfg.Router.Kind(at.Topic); kind != topics.KindRaw && kind != topics.KindNone {
		return nil, nil //nolint:nilnil // an output
	}
	all, err := s.cfg.Store.RawTopics(ctx, state.Address(at))
	switch {
	case err != nil || len(all) == 0:
		return nil, err
	case len(all) == 1:
		return &all[0], nil
	}
	var choices []string
	for _, t := range all {
		choices = append(choices, topics.RecordAddress{Topic: t.ID.String(), Partition: at.Partition, Offset: at.Offset}.String())
	}
	return nil, refuse(client.CodeQueryMalformed, "topic %s was recreated, and %d records have had the address %s; name one by topic ID, oldest first: %s",
		at.Topic, len(all), at, strings.Join(choices, " or "))
}

// Resolve returns the topic under which to read an address: its ID if the name has been reused.
func (s *Service) Resolve(ctx context.Context, at topics.RecordAddress) (topic string, err error) {
	t, err := s.rawTopic(ctx, at)
	if t == nil || !t.Reused {
		return at.Topic, err
	}
	return t.ID.String(), nil
}
