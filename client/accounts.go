package client

import (
	"context"
	"net/url"
)

// ChangedAccounts is the response of GET /v1/review/accounts.
type ChangedAccounts struct {
	_ struct{} `additionalProperties:"true"`

	Items  []ReviewItem `json:"items" nullable:"false" doc:"oldest first"`
	Capped bool         `json:"capped" doc:"only the oldest 1000 changed copies that match were checked"`

	Unchecked int `json:"unchecked,omitempty" doc:"copies that limit has left for a later request"`
}

// ChangedAccounts returns the open items whose bank account or payee has changed (GET /v1/review/accounts).
func (c *Client) ChangedAccounts(ctx context.Context, query url.Values) (*ChangedAccounts, error) {
	return get[ChangedAccounts](ctx, c, "/v1/review/accounts", query)
}
