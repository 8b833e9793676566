package client

import (
	"context"
	"fmt"
	"net/url"
)

// The methods of this file change nothing, so they retry. Their query holds the parameters
// that /openapi.json lists; to continue a listing, set cursor to the page's Next.

// Explain explains the verdicts of a record or key (GET /v1/explain).
func (c *Client) Explain(ctx context.Context, query url.Values) (*Explanation, error) {
	return get[Explanation](ctx, c, "/v1/explain", query)
}

// History returns one page of a key's events, oldest first (GET /v1/history).
func (c *Client) History(ctx context.Context, query url.Values) (*HistoryPage, error) {
	return get[HistoryPage](ctx, c, "/v1/history", query)
}

// Sightings returns one page of duplicates, invalid messages or retry loops (GET /v1/sightings).
func (c *Client) Sightings(ctx context.Context, query url.Values) (*SightingPage, error) {
	return get[SightingPage](ctx, c, "/v1/sightings", query)
}

// Hours returns one page of counts per scope, period and verdict (GET /v1/hours).
func (c *Client) Hours(ctx context.Context, query url.Values) (*CountsPage, error) {
	return get[CountsPage](ctx, c, "/v1/hours", query)
}

// Totals sums the verdicts per period and per scope (GET /v1/totals).
func (c *Client) Totals(ctx context.Context, query url.Values) (*Totals, error) {
	return get[Totals](ctx, c, "/v1/totals", query)
}

// Gaps returns one page of offset ranges that will never get an output (GET /v1/gaps).
func (c *Client) Gaps(ctx context.Context, query url.Values) (*GapPage, error) {
	return get[GapPage](ctx, c, "/v1/gaps", query)
}

// Actions returns one page of audit events (GET /v1/actions).
func (c *Client) Actions(ctx context.Context, query url.Values) (*ActionPage, error) {
	return get[ActionPage](ctx, c, "/v1/actions", query)
}

// Action returns one audit event.
func (c *Client) Action(ctx context.Context, id string) (*Action, error) {
	path, err := pathWithID("/v1/actions/", id)
	if err != nil {
		return nil, err
	}
	return get[Action](ctx, c, path, nil)
}

// Replays lists the running replays, then the newest.
func (c *Client) Replays(ctx context.Context) (*ReplayList, error) {
	return get[ReplayList](ctx, c, "/v1/replays", nil)
}

// Replay returns a replay's progress.
func (c *Client) Replay(ctx context.Context, id string) (*Replay, error) {
	path, err := pathWithID("/v1/replays/", id)
	if err != nil {
		return nil, err
	}
	return get[Replay](ctx, c, path, nil)
}

// ExplainFlow returns a flow's settings and the rule that sets each (GET /v1/flows).
func (c *Client) ExplainFlow(ctx context.Context, query url.Values) (*Flow, error) {
	return get[Flow](ctx, c, "/v1/flows", query)
}

// FlowWarnings lists the flows whose numbered documents are kept apart.
func (c *Client) FlowWarnings(ctx context.Context, query url.Values) (*FlowWarnings, error) {
	return get[FlowWarnings](ctx, c, "/v1/flows/warnings", query)
}

// TopicLines says for each raw topic where its ID is, whose IDs are compared, and where it goes.
func (c *Client) TopicLines(ctx context.Context) (*TopicLines, error) {
	return get[TopicLines](ctx, c, "/v1/flows/topics", nil)
}

// Status returns the state of the installation and of the process that answers.
func (c *Client) Status(ctx context.Context) (*Findings, error) {
	return get[Findings](ctx, c, "/v1/status", nil)
}

// Whoami returns the caller's name, roles and tenant.
func (c *Client) Whoami(ctx context.Context) (*Identity, error) {
	return get[Identity](ctx, c, "/v1/whoami", nil)
}

func get[T any](ctx context.Context, c *Client, path string, query url.Values) (*T, error) {
	var result T
	if err := c.retry(ctx, func() error { return c.Get(ctx, path, query, &result) }); err != nil {
		return nil, err
	}
	return &result, nil
}

// pathWithID refuses an ID that would select another route.
func pathWithID(prefix, id string) (string, error) {
	if id == "" || id == "." || id == ".." {
		return "", fmt.Errorf("%q is not an ID", id)
	}
	return prefix + url.PathEscape(id), checkUTF8("path.id", id)
}
