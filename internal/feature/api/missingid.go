package api

import (
	"strings"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// lacksID reports whether a reason means that all or a part of the ID is absent.
func lacksID(reason string) bool {
	switch code := msgkey.Code(reason); code {
	case msgkey.HeaderMissingKey, msgkey.CEMissingSource, msgkey.CEMissingSpecversion, msgkey.DebeziumNoEnvelope:
		return true
	case msgkey.DebeziumNoPosition: // its advice says more
		return false
	default:
		return rules.LacksID(code)
	}
}

// missingIDs says for each event where its listed topic expects the ID that it lacks, or "".
func (s *server) missingIDs(events ...ledger.RecordEvent) []string {
	sentences := make([]string, len(events))
	byTopic := map[string]string{}
	for i := range events {
		x := &events[i]
		if x.Verdict != ledger.Invalid || !lacksID(x.Reason) {
			continue
		}
		if _, known := byTopic[x.Topic]; !known {
			byTopic[x.Topic] = s.missingID(x.Topic)
		}
		sentences[i] = byTopic[x.Topic]
	}
	return sentences
}

// missingID says "now", because the entry may have been corrected since the record came.
func (s *server) missingID(topic string) string {
	id, listed := s.idOfTopic(topic)
	if !listed {
		return ""
	}
	return "The ID was missing; " + topic + " now expects it in " + placeOfID(id)
}

func (s *server) idOfTopic(topic string) (id rules.ID, listed bool) {
	if s.cfg.Flows.Set == nil {
		return id, false
	}
	entry, listed := s.cfg.Flows.Set.Entry(topic)
	return entry.ID, listed
}

// placeOfID spells out the IDs whose names are no place in a record.
func placeOfID(id rules.ID) string {
	switch written := id.String(); id.Extractor {
	case msgkey.CE:
		const place = "the headers ce_id, ce_source and ce_specversion, or in a value with the content-type application/cloudevents+json"
		return strings.Replace(written, rules.IDCloudEvents, place, 1)
	case msgkey.Debezium:
		return "the record key, and in op and source of a Debezium change event"
	case msgkey.Content:
		return strings.Replace(written, rules.IDContent, "the whole value (not empty)", 1)
	default:
		return written
	}
}

// adviceOnMissingID returns "" if the advice of the dead letter's reason fits its topic's ID.
func (s *server) adviceOnMissingID(x *ledger.RecordEvent) string {
	if !lacksID(x.Reason) {
		return ""
	}
	switch id, _ := s.idOfTopic(x.Topic); id.Extractor {
	case msgkey.CE:
		return "Have the producer send it again with the headers ce_id, ce_source and ce_specversion, or with the content-type application/cloudevents+json, " +
			"then dismiss this one. If its events are JSON without that header, have an administrator change the topic's ID (--id /source,/id), and redrive this one."
	case msgkey.Debezium:
		return "Have the connector send whole change events with a record key, then dismiss this one. " +
			"If it flattens them, have an administrator give the topic an ID that each change renews (such as --id record-key,/version), and redrive this one."
	case msgkey.Content:
		return "Have the producer send it again with a value, then dismiss this one. " +
			"If it is meant to have none, have an administrator give the topic an ID in a header (--id header:NAME), and redrive this one."
	}
	return ""
}
