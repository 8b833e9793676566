package cold

import (
	"context"
	"encoding/binary"
	"fmt"

	"github.com/jackc/pgx/v5/pgtype"

	"dedupledger/ledger"
)

var reject = newFunction("dedup_reject", "1", 18)

// Reject makes a registered record INVALID because an output topic refused it: it closes
// the record's rows, corrects the hourly counts and opens a review item. It is idempotent.
// A stale token or an undecided record gives ledger.ErrFenced.
func (l *Ledger) Reject(ctx context.Context, claim ledger.FencingToken, r *ledger.Registration, reason string) error {
	if r.Origin.Ingress != ledger.IngressKafka {
		return fmt.Errorf("rejecting a record: ingress %d is not Kafka", r.Origin.Ingress)
	}
	if err := checkAliases(r.Keys); err != nil {
		return fmt.Errorf("rejecting a record that %w", err)
	}
	p := &params{}
	p.uuid(r.Origin.Topic)
	p.int4(r.Origin.Partition)
	p.uuid(claim)
	p.int4(r.Origin.Epoch)
	p.int8(r.Origin.Offset)
	p.text(r.TenantFlow)
	if len(r.Keys) == 0 {
		p.add(pgtype.TextOID, nil)
		p.add(pgtype.TextOID, nil)
		p.add(pgtype.Int8OID, nil)
	} else {
		p.text(r.Keys[0].Scope)
		p.text(r.Keys[0].Key)
		p.int8(r.Keys[0].Digest())
	}
	p.int8(r.Bytes)
	p.bytea(r.PayloadSHA256[:])
	if r.HashMode == ledger.HashRaw || r.HashMode == "" {
		p.bytea(nil)
		p.text(ledger.HashRaw)
	} else {
		p.bytea(r.CanonicalSHA256[:])
		p.text(r.HashMode)
	}
	p.optional(r.SourceService)
	p.text(reason + documentText(r.Document))
	n := max(0, len(r.Keys)-1)
	digest, key := int8s(n), keys(n)
	for i := 1; i <= n; i++ {
		digest.int64(r.Keys[i].Digest())
		key.text(r.Keys[i].Key)
	}
	p.arrays(digest, key)
	var at []byte
	if t := storable(r.RecordTime); !t.IsZero() {
		at = binary.BigEndian.AppendUint64(nil, uint64(t.UnixMicro()-epoch2000)) //nolint:gosec // two's complement is the wire format
	}
	p.add(pgtype.TimestamptzOID, at)
	return l.call(ctx, reject, p, func(*row) {})
}
