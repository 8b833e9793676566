package client

// Values of Problem.Code. A released code never changes. Each comment starts with the HTTP status.
const (
	CodeJSONMalformed      = "json.malformed"            // 400: invalid JSON, field type or field name
	CodeUnknownMember      = "body.unknown_member"       // 400: invalid JSON, field type or field name
	CodeAuthMissing        = "auth.missing"              // 401: missing, unknown or expired token
	CodeAuthInvalid        = "auth.invalid"              // 401: missing, unknown or expired token
	CodeAuthRole           = "auth.role"                 // 403: the token lacks the role or tenant
	CodeScopeForbidden     = "scope.forbidden"           // 403: the token lacks the role or tenant
	CodeNotFound           = "not_found"                 // 404: no such path, key or visible record
	CodeMethodNotAllowed   = "method.not_allowed"        // 405: wrong method
	CodeRequestTimeout     = "request.timeout"           // 408: the body arrived too slowly
	CodeNotYours           = "withdraw.not_yours"        // 409: another client or attempt registered the key
	CodeActionConflict     = "action.conflict"           // 409: another action closed the item, its payload has gone to clean, its address is ambiguous, or the action does not apply to it
	CodePayloadExpired     = "payload.expired"           // 410: Kafka no longer has the payload
	CodeTooLarge           = "body.too_large"            // 413: exceeds http.max_body or http.batch_limit
	CodeMediaType          = "body.media_type"           // 415: not application/json
	CodeScopeMalformed     = "scope.malformed"           // 422: an invalid field
	CodeTenantMissing      = "scope.tenant_missing"      // 422: an invalid field
	CodePayloadSHA256      = "payload_sha256.malformed"  // 422: an invalid field
	CodeTTL                = "ttl.out_of_range"          // 422: an invalid field
	CodeSourceService      = "source_service.malformed"  // 422: an invalid field
	CodeAttempt            = "attempt.malformed"         // 422: an invalid field
	CodeDurability         = "durability.not_allowed"    // 422: an invalid field
	CodeFormat             = "format.unknown"            // 422: no matching rule or extractor
	CodeReasonMissing      = "reason.missing"            // 422: an invalid field
	CodeQueryMalformed     = "query.malformed"           // 422: invalid parameters
	CodeQueryTooWide       = "query.too_wide"            // 422: invalid parameters
	CodeRejected           = "ledger.rejected"           // 422: PostgreSQL rejected a value
	CodeAttemptReused      = "attempt.reused"            // 422: the attempt has sent this document with other content; use a new attempt
	CodeDocumentBatch      = "document.batch"            // 422: the document holds several messages; send each by itself
	CodeRateLimited        = "rate.limited"              // 429: exceeds the token's rate
	CodeInternal           = "internal"                  // 500: search the log for the request ID
	CodeLedgerUnavailable  = "ledger.unavailable"        // 503: PostgreSQL failed or exceeded http.call_timeout. The outcome is unknown
	CodeBehindKafka        = "ledger.behind_kafka"       // 503: Kafka may feed the scope, and no filter has confirmed that the ledger is in sync. Nothing was registered
	CodeOtherInstallation  = "server.other_installation" // 409: a command found this server through http.listen, but has another database, group or tokens file (header Dedup-Installation)
	CodeBusy               = "server.busy"               // 503: a limit on large bodies or payload work is reached. Nothing was changed
	CodeStarting           = "starting"                  // 503: the server is starting, stopping or has inactive key rules
	CodeSearchTimeout      = "search.timeout"            // 504: narrow the dates
	CodeRecordsUnavailable = "records.unavailable"       // 503: Kafka is unreachable, denies access or is not configured
	CodeFedByKafka         = "scope.fed_by_kafka"        // 409: the scope accepts only Kafka records
	CodeFlowUnknown        = "flow.unknown"              // 422: no matching rule or extractor
	CodeKeyEmpty           = "key.empty"                 // 422: an invalid field
	CodeKeyTooLong         = "key.too_long"              // 422: an invalid field
)
