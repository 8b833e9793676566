package api

import (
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

// missingIDs says for each event where its listed topic expected the ID that it lacks, or "".
func (s *server) missingIDs(events ...ledger.RecordEvent) []string {
	sentences := make([]string, len(events))
	byTopic := map[string]string{}
	for i := range events {
		x := &events[i]
		if x.Verdict != ledger.Invalid || !lacksID(x.Reason) || s.cfg.Console.TopicLines == nil {
			continue
		}
		if _, known := byTopic[x.Topic]; !known {
			byTopic[x.Topic] = s.missingID(x.Topic)
		}
		sentences[i] = byTopic[x.Topic]
	}
	return sentences
}

func (s *server) missingID(topic string) string {
	for _, line := range s.cfg.Console.TopicLines(s.cfg.Flows.Set, topic) {
		if line.Topic == topic && line.Listed {
			return "The ID is missing: " + topic + " expects it in " + line.ID
		}
	}
	return ""
}
