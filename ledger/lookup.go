package ledger

import "context"

// Lookup asks whether the ledger knows a record, and registers nothing. After a change of key rules,
// for example, its Keys are those that the record would have had before.
type Lookup struct {
	Registration

	By LookupKind

	// Observed, if set, lists the tenant's channels in observe mode. An enforced channel's record is
	// then sought among observed documents, or the reverse. The row must have come over a channel
	// that is now in the record's own mode.
	Observed string
}

// LookupKind says which row answers a Lookup.
type LookupKind uint8

// The kinds of look-ups.
const (
	// ByPayload finds a live row of any of the keys that has had this payload.
	ByPayload LookupKind = iota
	// ByKey finds a live row of the last key, whatever its payload. That key names a document,
	// whose further versions belong to the same row.
	ByKey
	// ByDocument is ByKey, but also finds the document with or without its issuer, and leaves
	// out the rows of API calls with a key.
	ByDocument
	// ByVersion finds the rows of ByDocument for any of the keys, if they have had this payload.
	ByVersion
	// ByTransfer finds a live file of the ledger scope that has come under the record's
	// transport ID, on its flow.
	ByTransfer
	// ByDeliverAnswer finds the answer for an empty file's feed, if that delivers the file.
	ByDeliverAnswer
	// ByHoldAnswer finds that answer if it holds the file.
	ByHoldAnswer
)

// AnyPayload reports whether a key's row counts whatever its payload is.
func (k LookupKind) AnyPayload() bool { return k == ByKey || k == ByDocument }

// AnyIssuer reports whether a document counts with or without its issuer.
func (k LookupKind) AnyIssuer() bool { return k == ByDocument || k == ByVersion }

// LookupsOf returns a look-up by payload for each registration.
func LookupsOf(regs []Registration) []Lookup {
	lookups := make([]Lookup, len(regs))
	for i := range regs {
		lookups[i].Registration = regs[i]
	}
	return lookups
}

// PayloadFinder looks up keys without registering them.
type PayloadFinder interface {
	// SamePayload returns the indexes of the look-ups that find a row.
	SamePayload(ctx context.Context, lookups []Lookup) ([]int, error)
}
