package ledger

import "github.com/google/uuid"

// ID is the dedup-id of what made this row (ARCHITECTURE §3): of a Kafka record that
// of its origin, of all others UUIDv5 (RFC 9562 §5.5) in the namespace of the
// ledger's id, over "client/attempt/ledger scope/key". A client's name has no slash,
// so two rows of one ledger never share one by their text.
func (e *Entry) ID(ledgerID uuid.UUID) uuid.UUID {
	if e.FactID != uuid.Nil {
		return e.FactID
	}
	if o := e.Origin; o.Gate != IngressKafka {
		return uuid.NewSHA1(ledgerID, []byte(o.Client+"/"+o.Attempt+"/"+e.Scope+"/"+e.Key))
	}
	return e.Origin.ID()
}
