package doctor

import (
	"cmp"
	"context"
	"slices"

	"dedupledger/internal/config/clients"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/internal/feature/watch/health"
	"dedupledger/topics"
)

// maxFirstRecords bounds the batches that are fetched for one topic.
const maxFirstRecords = 16

// nameOldestScopes reads the first waiting record of the partitions that lag most, and sets each
// backlog's Scope. It skips a record that it cannot read, because other checks report the cause.
func (p *checker) nameOldestScopes(ctx context.Context, backlogs []Backlog, all []Partition) {
	reader := records.New(records.Config{Client: clients.KafkaOptions(p.Config.Kafka), Router: p.router, Principal: p.who})
	defer reader.Close()
	scopeOf := health.NewScopeReader(p.Config, p.router)

	for i := range backlogs {
		var oldest records.Head
		for _, part := range mostBehind(all, backlogs[i].Topic) {
			head, err := reader.First(ctx, topics.RecordAddress{Topic: part.Topic, Partition: part.Number, Offset: part.committed()})
			isOlder := !oldest.Found || head.Timestamp.Before(oldest.Timestamp)
			if err == nil && head.Found && isOlder {
				oldest = head
			}
		}
		if oldest.Found {
			backlogs[i].Scope = scopeOf(oldest.Record)
		}
	}
}

func mostBehind(all []Partition, topic string) []Partition {
	lag := func(p Partition) int64 { return p.Stable - p.committed() }
	behind := slices.DeleteFunc(slices.Clone(all), func(p Partition) bool { return p.Topic != topic || lag(p) <= 0 })
	slices.SortFunc(behind, func(a, b Partition) int { return cmp.Compare(lag(b), lag(a)) })
	return behind[:min(len(behind), maxFirstRecords)]
}

// andFrom continues a sentence about the oldest waiting record with its scope, if that is known.
func andFrom(scope string) string {
	if scope == "" {
		return ""
	}
	return " and from " + scope
}
