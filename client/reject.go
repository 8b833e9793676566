package client

import "context"

// RejectRequest is the body of POST /v1/reject. It has Place, SHA256, or else Scope, Key and ID.
type RejectRequest struct {
	Scope    string `json:"scope,omitempty" nullable:"true" pattern:"^(([A-Za-z0-9._-]{1,40}:)?[A-Za-z0-9._-]{1,40})?$" example:"acme:as2" doc:"the clean record's header dedup-scope"`
	Key      string `json:"key,omitempty" nullable:"true" maxLength:"200" pattern:"^[^\\x00-\\x1f\\x7f]*$" example:"hdr:order-1" doc:"its dedup-key"`
	ID       string `json:"id,omitempty" nullable:"true" format:"uuid" doc:"its dedup-id, which tells the deliveries of a document apart"`
	ReplayID string `json:"replayId,omitempty" nullable:"true" maxLength:"200" pattern:"^[^\\x00-\\x1f\\x7f]*$" doc:"its dedup-replay-id, if it has one"`
	Place    string `json:"place,omitempty" nullable:"true" maxLength:"300" pattern:"^[^\\x00-\\x1f\\x7f]*$" doc:"in place of the headers: topic/partition/offset of the clean record, or of a raw record for its last delivery"`
	Reason   string `json:"reason" minLength:"1" maxLength:"1000" pattern:"^[^\\x00-\\x1f\\x7f]*$" example:"unknown supplier" doc:"why it was not processed; reviewers and auditors read it"`
	DryRun   bool   `json:"dryRun,omitempty" nullable:"true" doc:"report the result without writing anything"`

	SHA256   string `json:"sha256,omitempty" nullable:"true" pattern:"^([0-9a-fA-F]{64})?$" doc:"in place of the headers: the hash of the delivered or imported file"`
	FileName string `json:"fileName,omitempty" nullable:"true" maxLength:"300" pattern:"^[^\\x00-\\x1f\\x7f]*$" doc:"with sha256: a dedup-id in this name decides among several deliveries"`
	Tenant   string `json:"tenant,omitempty" nullable:"true" maxLength:"200" doc:"with sha256: look only at this tenant's deliveries"`

	UnchangedSince string `json:"unchangedSince,omitempty" nullable:"true" format:"date-time" doc:"when the caller looked, from GET /v1/review/time. If somebody else has released a copy of the message, rejected a delivery of it or reopened it since, the result is action.stale"`
}

// RejectResponse describes the delivery that POST /v1/reject took back.
type RejectResponse struct {
	_ struct{} `additionalProperties:"true"`

	State    string `json:"state" enum:"rejected,open" doc:"open: dry run"`
	Repeated bool   `json:"repeated,omitempty" doc:"it was rejected before, so this request changed nothing"`
	Action   string `json:"action,omitempty" doc:"ID of the audit event; unchanged on retry"`
	ID       string `json:"id" doc:"dedup-id of the delivery"`
	Place    string `json:"place" doc:"topic/partition/offset of its raw record, or import:ID for an imported document"`
	Scope    string `json:"scope" doc:"ledger scope"`
	Key      string `json:"key"`
	Item     string `json:"item,omitempty" doc:"the raw record of a held copy with other bytes, which got a review item; api if that copy was an API request"`
	Warning  string `json:"warning,omitempty" doc:"why the rejection is not yet protected against a restore"`

	ItemState string `json:"itemState,omitempty" enum:"open,held,repeated,replaced,dismissed" doc:"of the delivery's own review item, whose address is place"`
}

// Values of Rejection.Item, besides open and dismissed.
const (
	ItemHeld     = "held"
	ItemRepeated = "repeated"
	ItemReplaced = "replaced"
)

// Rejection says what has become of a delivery that its consumer gave back.
type Rejection struct {
	_ struct{} `additionalProperties:"true"`

	ID          string `json:"id"`
	By          string `json:"by" doc:"who rejected it"`
	At          Time   `json:"at"`
	DeliveredAt Time   `json:"deliveredAt" doc:"send rejected deliveries again in the order of deliveredAt and offset"`
	Offset      string `json:"offset" doc:"of its raw record"`
	Item        string `json:"item,omitempty" enum:"open,held,repeated,replaced,dismissed" doc:"the state of its review item, if it has one. held: the item of a held copy stands in for it"`
	SentAgain   bool   `json:"sentAgain,omitempty" doc:"the same record went to clean again, and that delivery is not rejected"`
}

// StateRejected is the state of a delivery that was taken back.
const StateRejected = "rejected"

// Reject says that a clean record was not processed, and is wanted if it comes again. Do not call it
// for a duplicate or a fraud. Repeating it changes nothing.
func (c *Client) Reject(ctx context.Context, req *RejectRequest) (*RejectResponse, error) {
	return post[RejectResponse](ctx, c, "/v1/reject", req)
}
