package ledger

import "strings"

// FurtherNamespace starts the namespace of a flow on a clean topic that was not its first.
const FurtherNamespace = "_to."

// IsFurtherScope reports whether a ledger scope has such a namespace.
func IsFurtherScope(scope string) bool { return strings.Contains(scope, ":"+FurtherNamespace) }

// Destination is a row of dedup_destination: the ledger scope of a tenant:flow on a raw topic.
type Destination struct {
	TenantFlow, Topic, Scope string
}

// DestinationQuery asks in which ledger scopes a raw topic keeps the keys of some flows.
type DestinationQuery struct {
	Topic, Clean string
	TenantFlows  []string // distinct
	IfTaken      []string // for each, the ledger scope to use if its own belongs to another clean topic

	Store  bool   // keep the answers for good
	Server string // if set, the query fails with ErrFenced on any other PostgreSQL server
}
