package try

import (
	"strings"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/program/command/doctor"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// adviseOnChosenKey replaces the advice to give --id, for a user who has.
func (o *Outcome) adviseOnChosenKey() {
	for i := range o.Reasons {
		if r := &o.Reasons[i]; r.Code == string(msgkey.KeyNotFound) {
			r.Advice = "The record is not of the kind that this key reads: pointers and debezium need JSON or Avro, and cloudevents needs ce_ headers " +
				"or the content-type application/cloudevents+json. Other records can use record-key, header:NAME or content."
		}
	}
}

// adviseOnScopes replaces the advice to give the topic a fixed scope, if some records name their own.
func (o *Outcome) adviseOnScopes(someNamed bool) {
	for i := range o.Reasons {
		if r := &o.Reasons[i]; r.Code == topics.CodeScopeMalformed && someNamed {
			r.Advice = "These records do not name tenant:flow, although others do. They go to dead-letter. Correct their producer, and have it send them again."
		}
	}
}

// advice says what a reason code means, in the terms of the flags where they are the remedy.
func advice(code string) string {
	const letThrough = " To let such records pass, set on_missing_key: pass."
	switch code {
	case string(msgkey.KeyNotFound):
		return "No built-in rule knows this format. Say what identifies a record with --id."
	case string(msgkey.JSONPointerNotFound):
		return "The field is missing. Check its spelling and case; a nested one is written /order/id." + letThrough
	case string(msgkey.JSONNotScalar):
		return "The field is null, an object or an array. Point --id at a string or number." + letThrough
	case string(msgkey.JSONEmptyValue), string(msgkey.EmptyPayload):
		return "The field or the whole value is empty."
	case string(msgkey.HeadersMissing), string(msgkey.HeadersEmpty), string(msgkey.RecordKeyMissing), string(msgkey.RecordKeyEmpty):
		return "The record lacks this header or record key. Choose a --id that every record has." + letThrough
	case ledger.ReasonAfterWindow:
		return "It came after its window, but a backlog is filtered at once, so it would go to review. " +
			"Set window_clock: record to measure the window by the records' timestamps."
	case string(msgkey.JSONNotJSON):
		return "The value is not JSON. Use --id record-key, header:NAME or content."
	case topics.CodeAvroNoRegistry:
		return "The value names a schema. Give the registry with --schema-registry URL."
	case ledger.ReasonTombstone:
		return "A null value passes to clean and changes no key."
	case ledger.ReasonHeldTombstone:
		return "The tombstone is held, because the record before it has no key of version 4 from the extractor debezium."
	case ledger.Unkeyed:
		return "The record lacks the ID, so it passes unfiltered (on_missing_key: pass)."
	case ledger.ReasonCorrection:
		return "A new payload of a known key passes to clean (on_drift: pass)."
	case ledger.ReasonRepeated:
		return "This changed payload has already passed, so it is held back."
	case ledger.ReasonDropped:
		return "The changed payload is held back without a review (on_drift: drop)."
	case ledger.ReasonEqualFile:
		return "No ID was read, so an equal payload needs a review. If the records have an ID, name it with --id."
	case ledger.ReasonAlias:
		return "A further key of the record was known (aliases)."
	}
	if strings.HasPrefix(code, "hash.") {
		return "The key repeats with other content, which is held back. If these are updates, add their version to the key."
	}
	return doctor.Fix(code)
}
