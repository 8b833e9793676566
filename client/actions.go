package client

// Values of ResendResult.State and Reopening.State.
const (
	StateOpen     = "open"   // dry run: the action would be taken
	StateQueued   = "queued" // accepted, but Kafka has not committed the output yet
	StateReleased = "released"
	StateRedriven = "redriven"
	StateReopened = "reopened"
)

// StateNone is the ExpectState of a copy that has no review item.
const StateNone = "none"

// CodeActionStale means 409: the item no longer has the state in expectState, or somebody has decided since unchangedSince. The detail says who decided what.
const CodeActionStale = "action.stale"

// CodeActionUnavailable means 503: the action lacks a topic or an ACL.
const CodeActionUnavailable = "action.unavailable"

// Values of ResendResult.CautionCode for an item that only a request for it alone releases.
const (
	CautionPayment   = "payment"    // a changed payment file
	CautionOtherFlow = "other_flow" // the document was delivered over another flow
	CautionOtherYear = "other_year" // its number was delivered with a date in another year
)

// ReleaseRequest is the body of POST /v1/release.
type ReleaseRequest struct {
	Places       []string `json:"places" minItems:"1" maxItems:"100" nullable:"false" doc:"topic/partition/offset of records in duplicates, or of their raw records"`
	ExpectSHA256 string   `json:"expectSha256,omitempty" nullable:"true" pattern:"^[0-9a-fA-F]{64}$" doc:"release only a copy with this payload hash"`
	Again        bool     `json:"again,omitempty" nullable:"true" doc:"release it even if this payload has gone to clean for its message; once per reason"`
	Reason       string   `json:"reason" minLength:"1" maxLength:"1000" pattern:"^[^\\x00-\\x1f\\x7f]*$" example:"corrected invoice" doc:"why you are doing this, for the audit log"`
	DryRun       bool     `json:"dryRun,omitempty" nullable:"true" doc:"report the result without writing anything"`

	ExpectState string `json:"expectState,omitempty" nullable:"true" enum:"open,dismissed,released,redriven,none" doc:"the state in which the caller saw each item; if it has changed, the result is action.stale"`
	AsIs        bool   `json:"asIs,omitempty" nullable:"true" doc:"the places are dead letters that the hub cannot open or split. The documents inside are neither checked nor remembered"`

	UnchangedSince string `json:"unchangedSince,omitempty" nullable:"true" format:"date-time" doc:"when the caller looked, from GET /v1/review/time. If somebody else has released a copy of the message, rejected a delivery of it or reopened it since, the result is action.stale"`
}

// RedriveRequest is the body of POST /v1/redrive. It has either Places or ReasonCode.
type RedriveRequest struct {
	Places     []string `json:"places,omitempty" nullable:"true" minItems:"1" maxItems:"100" doc:"topic/partition/offset of dead letters, or of their raw records"`
	ReasonCode string   `json:"reasonCode,omitempty" nullable:"true" maxLength:"64" example:"flow.unknown" doc:"instead of places: the open dead letters with this reason code, 100 per request"`
	Tenant     string   `json:"tenant,omitempty" nullable:"true" doc:"with reasonCode: a tenant or a glob"`
	Since      string   `json:"since,omitempty" nullable:"true" doc:"with reasonCode: RFC 3339"`
	Until      string   `json:"until,omitempty" nullable:"true" doc:"with reasonCode: RFC 3339"`
	Cursor     string   `json:"cursor,omitempty" nullable:"true" doc:"with reasonCode: next of the previous response"`
	Reason     string   `json:"reason" minLength:"1" maxLength:"1000" pattern:"^[^\\x00-\\x1f\\x7f]*$" example:"rule added" doc:"why you are doing this, for the audit log"`
	DryRun     bool     `json:"dryRun,omitempty" nullable:"true" doc:"report the result without writing anything"`

	WriteToSource bool   `json:"writeToSource,omitempty" nullable:"true" doc:"also append to a topic with a fixed scope, whose other consumers get the record again; a compacted one is always refused"`
	ExpectState   string `json:"expectState,omitempty" nullable:"true" enum:"open,dismissed,released,redriven,none" doc:"the state in which the caller saw each item; if it has changed, the result is action.stale"`
}

// ResendResult is the result of releasing or redriving one record.
type ResendResult struct {
	_ struct{} `additionalProperties:"true"`

	Place   string   `json:"place"`
	State   string   `json:"state,omitempty" enum:"open,queued,released,redriven" doc:"open: dry run. queued: not committed yet; repeat the request to follow it"`
	Action  string   `json:"action,omitempty" doc:"ID of the audit event; unchanged on retry"`
	Scope   string   `json:"scope,omitempty"`
	Key     string   `json:"key,omitempty"`
	To      string   `json:"to,omitempty" doc:"topic/partition/offset of the released record in clean, or of the redriven record in raw; only the topic until it is sent"`
	DedupID string   `json:"dedupId,omitempty" doc:"dedup-id of a released record"`
	Verdict string   `json:"verdict,omitempty" enum:"NEW,SEEN,DRIFT,INVALID" doc:"of a redriven record"`
	Problem *Problem `json:"problem,omitempty"`

	Repeated    bool  `json:"repeated,omitempty" doc:"an earlier request had queued or sent the record, or released a copy with the same payload, so this one changed nothing"`
	DeliveredAt *Time `json:"deliveredAt,omitempty" doc:"with a problem: when this payload or a newer version went to clean, or the key was reopened. Only again sends it"`

	BankAccount string `json:"bankAccount,omitempty" enum:"changed,unchanged,unchecked" doc:"in the dry run of a release: as in GET /v1/diff. Show it to the reviewer before you release"`
	Caution     string `json:"caution,omitempty" doc:"in the dry run of a release: why this item needs a decision of its own. Leave it out when you release many"`
	CautionCode string `json:"cautionCode,omitempty" enum:"sequence,changed,released,replaced,followed,equal_copy,payment,other_flow,other_year" doc:"present with caution. payment: a changed payment file. other_flow, other_year: the document was delivered over another flow, or with a date in another year. Only a request for it alone sends one of these three. followed: the file's feed has delivered a later one. equal_copy: a later, equal copy is waiting too"`
}

// ResendResponse has one result per record, in request order.
type ResendResponse struct {
	_ struct{} `additionalProperties:"true"`

	Items []ResendResult `json:"items" nullable:"false"`
	Next  string         `json:"next,omitempty" doc:"with reasonCode: the cursor of the remaining dead letters"`
}

// ReopenRequest is the body of POST /v1/reopen.
type ReopenRequest struct {
	Scope  string `json:"scope" pattern:"^([A-Za-z0-9._-]{1,40}:)?[A-Za-z0-9._-]{1,40}$" example:"acme:as2" doc:"tenant:flow; the tenant is optional as in check-and-register"`
	Key    string `json:"key" minLength:"1" maxLength:"4096" pattern:"[^ \\t\\r\\n]" example:"order-1" doc:"dedup key; a non-canonical key becomes hdr:<encoded>"`
	Reason string `json:"reason" minLength:"1" maxLength:"1000" pattern:"^[^\\x00-\\x1f\\x7f]*$" example:"partner will resend" doc:"why you are doing this, for the audit log"`
	DryRun bool   `json:"dryRun,omitempty" nullable:"true" doc:"report the result without writing anything"`

	UnchangedSince string `json:"unchangedSince,omitempty" nullable:"true" format:"date-time" doc:"when the caller looked, from GET /v1/review/time. If somebody else has released a copy of the message, rejected a delivery of it or reopened it, or a new window has begun, since, the result is action.stale"`
}

// Reopening describes the window that POST /v1/reopen ended.
type Reopening struct {
	_ struct{} `additionalProperties:"true"`

	State       string `json:"state" enum:"open,reopened" doc:"reopened: by this or an earlier request. open: dry run"`
	Action      string `json:"action,omitempty" doc:"ID of the audit event; unchanged on retry"`
	Scope       string `json:"scope"`
	Key         string `json:"key"`
	FirstSeenAt Time   `json:"firstSeenAt"`
	ExpiresAt   Time   `json:"expiresAt" doc:"when the window would have ended"`
	Warning     string `json:"warning,omitempty" doc:"set if the reopen has no receipt in Kafka yet, so that a restore of PostgreSQL would undo it"`
}
