package client

import "context"

// RejectRequest is the body of POST /v1/reject. It has Place, or else Scope, Key and ID.
type RejectRequest struct {
	Scope    string `json:"scope,omitempty" nullable:"true" pattern:"^(([A-Za-z0-9._-]{1,40}:)?[A-Za-z0-9._-]{1,40})?$" example:"acme:as2" doc:"the clean record's header dedup-scope"`
	Key      string `json:"key,omitempty" nullable:"true" maxLength:"200" pattern:"^[^\\x00-\\x1f\\x7f]*$" example:"hdr:order-1" doc:"its dedup-key"`
	ID       string `json:"id,omitempty" nullable:"true" format:"uuid" doc:"its dedup-id, which tells the deliveries of a document apart"`
	ReplayID string `json:"replayId,omitempty" nullable:"true" maxLength:"200" pattern:"^[^\\x00-\\x1f\\x7f]*$" doc:"its dedup-replay-id, if it has one"`
	Place    string `json:"place,omitempty" nullable:"true" maxLength:"300" pattern:"^[^\\x00-\\x1f\\x7f]*$" doc:"in place of the headers: topic/partition/offset of the clean record, or of a raw record for its last delivery"`
	Reason   string `json:"reason" minLength:"1" maxLength:"1000" pattern:"^[^\\x00-\\x1f\\x7f]*$" example:"unknown supplier" doc:"why it was not processed; reviewers and auditors read it"`
	DryRun   bool   `json:"dryRun,omitempty" nullable:"true" doc:"report the result without writing anything"`
}

// RejectResponse describes the delivery that POST /v1/reject took back.
type RejectResponse struct {
	_ struct{} `additionalProperties:"true"`

	State    string `json:"state" enum:"rejected,open" doc:"open: dry run"`
	Repeated bool   `json:"repeated,omitempty" doc:"it was rejected before, so this request changed nothing"`
	Action   string `json:"action,omitempty" doc:"ID of the audit event; unchanged on retry"`
	ID       string `json:"id" doc:"dedup-id of the delivery"`
	Place    string `json:"place" doc:"topic/partition/offset of its raw record"`
	Scope    string `json:"scope" doc:"ledger scope"`
	Key      string `json:"key"`
	Item     string `json:"item,omitempty" doc:"the raw record of a held copy with other bytes, which got a review item; api if that copy was an API request"`
	Warning  string `json:"warning,omitempty" doc:"why the rejection is not yet protected against a restore"`
}

// StateRejected is the state of a delivery that was taken back.
const StateRejected = "rejected"

// Reject says that a clean record was not processed, and is wanted if it comes again. Do not call it
// for a duplicate or a fraud. Repeating it changes nothing.
func (c *Client) Reject(ctx context.Context, req *RejectRequest) (*RejectResponse, error) {
	return post[RejectResponse](ctx, c, "/v1/reject", req)
}
