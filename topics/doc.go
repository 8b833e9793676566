// Package topics defines the filter's Kafka contract: routing from raw to output
// topics, record headers, building and parsing output records, and creating and
// checking topics.
//
// It computes no verdicts and never contacts the ledger. A [Builder] only encodes
// a [Decision]. All Kafka requests go through kadm.
package topics

import "dedupledger/ledger"

// Reason codes for the dedup-reason header, in addition to those of package
// msgkey. The set is fixed, so they are safe as metric labels.
const (
	CodeScopeMalformed = "scope.malformed"
	CodeTenantMismatch = "scope.tenant_mismatch"
	CodeFedByAPI       = ledger.CodeFedByAPI
	CodeFlowUnknown    = "flow.unknown"
	CodeKeyNotFound    = "key.not_found"
	CodeRecordTooLarge = "record.too_large"
	CodeOutputRejected = ledger.CodeOutputRejected
	CodeLedgerRejected = "ledger.rejected"
)

// Reason codes of values in the wire format of a Schema Registry.
const (
	CodeAvroNoRegistry    = "avro.no_registry"
	CodeAvroUnknownSchema = "avro.unknown_schema"
	CodeAvroBadSchema     = "avro.bad_schema"
	CodeAvroTruncated     = "avro.truncated"
	CodeAvroMalformed     = "avro.malformed"
	CodeAvroTooDeep       = "avro.too_deep"
	CodeAvroTooLarge      = "avro.too_large"
	CodeProtobuf          = "protobuf.unsupported"
)

// CodeRegistryUnavailable stands for the error of a Schema Registry where a function can
// return none. No record ever gets it as its verdict's reason.
const CodeRegistryUnavailable = "registry.unavailable"

// ValueCodes lists the reason codes of values that name a schema.
func ValueCodes() []string {
	return []string{
		CodeAvroNoRegistry, CodeAvroUnknownSchema, CodeAvroBadSchema, CodeAvroTruncated, CodeAvroMalformed,
		CodeAvroTooDeep, CodeAvroTooLarge, CodeProtobuf,
	}
}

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
