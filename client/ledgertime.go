package client

import "context"

// LedgerTime is the response of GET /v1/review/time.
type LedgerTime struct {
	_ struct{} `additionalProperties:"true"`

	Now Time `json:"now"`
}

// LedgerTime returns the time by the ledger's clock, for the UnchangedSince of a later decision.
func (c *Client) LedgerTime(ctx context.Context) (*LedgerTime, error) {
	return get[LedgerTime](ctx, c, "/v1/review/time", nil)
}
