package api

import (
	"regexp"

	"dedupledger/ledger"
)

// lacksID matches the reason codes of a record whose ID is absent or blank.
var lacksID = regexp.MustCompile(`^(key\.not_found|header\.(missing|empty)_key|(headers|record_key|ce)\.(missing|empty).*|json\.(pointer_not_found|empty.*))$`)

// missingIDs says for each event where its listed topic expected the ID that it lacks, or "".
func (s *server) missingIDs(events ...ledger.RecordEvent) []string {
	sentences := make([]string, len(events))
	byTopic := map[string]string{}
	for i := range events {
		x := &events[i]
		if x.Verdict != ledger.Invalid || !lacksID.MatchString(x.Reason) || s.cfg.Console.TopicLines == nil {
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
