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
	CodeScopeMalformed = "scope.malformed"         // the scope is not tenant:flow
	CodeTenantMissing  = "tenant.missing"          // the record has no tenant where its topic's entry in topics.ids expects one
	CodeTenantMismatch = "scope.tenant_mismatch"   // the tenant differs from the raw topic's (topics.tenant_from_topic)
	CodeFedByAPI       = ledger.CodeFedByAPI       // the scope accepts only API requests; set entry: both, then redrive
	CodeFlowUnknown    = "flow.unknown"            // builtin_rules is false and no rule matches
	CodeKeyNotFound    = "key.not_found"           // none of the flow's extractors found its format
	CodeRecordTooLarge = "record.too_large"        // above topics.max_record_bytes, uncompressed
	CodeOutputRejected = ledger.CodeOutputRejected // the output topic refused the record's size or timestamp
	CodeLedgerRejected = "ledger.rejected"         // PostgreSQL refused one of the record's values
	CodeForwardedID    = "stage.forwarded_id"      // a stage has forwarded its input's headers, so that input would hold its result; set dedup-key to the input's dedup-id, list the topic and separate its IDs, then redrive
	CodeFileTooLarge   = "file.too_large"          // the folder watcher has not sent a file above topics.max_record_bytes or the topic's limit
	CodeFileUnreadable = "file.unreadable"         // the folder watcher could not read a file
)

// Reason codes of values in the wire format of a Schema Registry.
const (
	CodeAvroNoRegistry    = "avro.no_registry"     // schema_registry.url is not set
	CodeAvroUnknownSchema = "avro.unknown_schema"  // the registry lacks the schema's ID
	CodeAvroBadSchema     = "avro.bad_schema"      // the registry's schema is invalid
	CodeAvroTruncated     = "avro.truncated"       // the value does not match its schema
	CodeAvroMalformed     = "avro.malformed"       // the value does not match its schema
	CodeAvroTooDeep       = "avro.too_deep"        // above 100 levels
	CodeAvroTooLarge      = "avro.too_large"       // as JSON, above 256 KiB plus 64 times the value, or 64 MiB
	CodeProtobuf          = "protobuf.unsupported" // Protobuf is not decoded
)

// CodeRegistryUnavailable means that the Schema Registry failed. Commands print it, and functions
// that return no error use it. No record ever gets it as its verdict's reason.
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
	maxReferenceCarries = 32 << 10 // key and producer headers of a reference
)
