package explain

import (
	"cmp"
	"context"

	"dedupledger/internal/core/state"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Identify fills in which delivery is meant by an address: the record in clean, or else the last one of its raw record.
func (in *Inspector) Identify(ctx context.Context, tenants ledger.Tenants, p ledger.RecordAddress, r *state.Rejection) error {
	if in.topicKind(p.Topic) != topics.KindClean {
		report, err := in.Inspect(ctx, tenants, p, ledger.Span{})
		if err == nil {
			r.Tenant, r.Key, r.Raw = ledger.Tenant(report.Scope), cmp.Or(report.key(), report.Key), report.Origin
		}
		return err
	}
	rec, err := in.read(ctx, topics.RecordAddress{Topic: p.Topic, Partition: p.Partition, Offset: p.Offset})
	if err != nil {
		return &ReadError{err}
	}
	out, err := readOutput(tenants, rec, p.Text)
	r.Tenant, r.Key, r.ID, r.ReplayID = out.Scope.Tenant, out.Key, out.ID, out.ReplayID
	return err
}
