package ledger

import "github.com/google/uuid"

// ID returns the row's dedup-id: Origin.ID for a Kafka record, otherwise the UUIDv5 (RFC
// 9562 §5.5) of "client/attempt/ledger scope/key" in the ledger ID's namespace. Client
// names contain no slash.
func (e *Entry) ID(ledgerID uuid.UUID) uuid.UUID {
	if e.FactID != uuid.Nil {
		return e.FactID
	}
	if o := e.Origin; o.Ingress != IngressKafka {
		return uuid.NewSHA1(ledgerID, []byte(o.Client+"/"+o.Attempt+"/"+e.Scope+"/"+e.Key))
	}
	return e.Origin.ID()
}
