// Package topics defines the filter's Kafka contract: routing from raw to output
// topics, record headers, building and parsing output records, and creating and
// checking topics.
//
// It computes no verdicts and never contacts the ledger. A [Builder] only encodes
// a [Decision]. All Kafka requests go through kadm.
package topics

// Reason codes for the dedup-reason header, in addition to those of package
// msgkey. The set is fixed, so they are safe as metric labels.
const (
	CodeScopeMalformed = "scope.malformed"
	CodeTenantMismatch = "scope.tenant_mismatch"
	CodeFedByAPI       = "scope.fed_by_api"
	CodeFlowUnknown    = "flow.unknown"
	CodeKeyNotFound    = "key.not_found"
	CodeRecordTooLarge = "record.too_large"
	CodeOutputRejected = "output.rejected"
	CodeLedgerRejected = "ledger.rejected"
)

// Limits, in characters or bytes as the tables and Kafka count them.
const (
	maxKey              = 200
	maxScopePart        = 40
	maxSourceService    = 40
	maxReason           = 64  // about twice the longest code
	maxTopicName        = 249 // Kafka's limit
	maxOurHeaders       = 1 << 10
	maxWithAliases      = 1280     // for a record that has or matched an alias
	maxReferenceCarries = 32 << 10 // key and producer headers of a reference
)
