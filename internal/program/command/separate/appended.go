package separate

import (
	"context"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/config/clients"
	"dedupledger/topics"
)

// headerCopyOf has the raw address of the held record that an appended one repeats. Like other
// headers with this prefix, the filter does not forward it.
const headerCopyOf = "dedup-separated-from"

// noteAppended finds the records that an earlier run has appended, and that the filter has not judged
// yet. The outputs show the others, so they must be read afterwards.
func (s *separation) noteAppended(ctx context.Context) error {
	ranges, err := s.rangesOf(ctx, s.Topic)
	if err != nil {
		return err
	}
	asking, cancel := context.WithTimeout(ctx, recordTimeout)
	defer cancel()
	committed, _ := clients.GroupOffsets(asking, kadm.NewClient(s.kafka), s.Config.Kafka.Group) // without them, all is read
	for n := range ranges {
		g := &ranges[n]
		if offset, known := committed.Lookup(s.Topic, g.Partition); known {
			g.From = min(g.To, max(g.From, offset.At))
		}
	}

	return s.eachRecord(ctx, ranges, func(rec *kgo.Record) error {
		if address, is := topics.Last(rec.Headers, headerCopyOf); is {
			s.held.appended[string(address)] = true
		}
		return nil
	})
}
