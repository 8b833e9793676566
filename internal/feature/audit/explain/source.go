package explain

import (
	"context"
	"regexp"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// partKey matches the primary keys that a part can have, so that no other record is read for this.
var partKey = regexp.MustCompile(`^(edifact|x12):(.*~|([^/]*/){3}.*:)|^` + docalias.Prefix + `|part(:|%3A)\d+$`)

// SourceOf returns the file from which the split stage cut a copy. It returns nil if there is none,
// or if neither the raw record nor its output can be read. The event must come from the ledger,
// which checks tenants.
func (in *Inspector) SourceOf(ctx context.Context, e *ledger.Event) *split.Source {
	a := ArrivalOf(e)
	if a == nil || in.Records == nil || a.Origin.Ingress != ledger.IngressKafka {
		return nil
	}
	if !partKey.MatchString(a.Key.Key) && (e.Record == nil || !partKey.MatchString(e.Record.Key)) {
		return nil
	}
	defer records.EndTurn(ctx)
	raw, err := in.read(ctx, topics.RecordAddress{Topic: a.Origin.Topic.String(), Partition: a.Origin.Partition, Offset: a.Origin.Offset})
	if err == nil && raw.Origin() == a.Origin {
		return sourceIn(raw.Record)
	}
	rec, err := in.Records.FindPayload(ctx, a.SHA256, []records.Arrival{a.Arrival})
	if err != nil {
		return nil
	}
	if out, _ := topics.ReadOutput(rec.Record); out.Origin.Partition != a.Origin.Partition || out.Origin.Offset != a.Origin.Offset {
		return nil // an identical part of another file
	}
	return sourceIn(rec.Record)
}

func (in *Inspector) findSource(ctx context.Context, q *inspection) {
	if q.raw != nil {
		q.Source = sourceIn(q.raw.Record)
	} else {
		q.Source = in.SourceOf(ctx, &ledger.Event{Row: q.Row, Record: q.Sighting})
	}
}

func sourceIn(rec *kgo.Record) *split.Source {
	return split.SourceOf(func(name string, back int) ([]byte, bool) { return topics.Nth(rec.Headers, name, back) })
}
