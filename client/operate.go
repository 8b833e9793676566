package client

import (
	"context"
	"net/http"
)

// The methods of this file send their request once, so that the result always describes
// this call. Repeating an action never sends a record twice.

// Release sends held duplicates to clean. Check each item's Problem, and repeat the request
// for the items that are StateQueued.
func (c *Client) Release(ctx context.Context, req *ReleaseRequest) (*ResendResponse, error) {
	return post[ResendResponse](ctx, c, "/v1/release", req)
}

// Redrive judges dead letters again under the current rules. Its items are those of Release.
func (c *Client) Redrive(ctx context.Context, req *RedriveRequest) (*ResendResponse, error) {
	return post[ResendResponse](ctx, c, "/v1/redrive", req)
}

// Reopen ends a key's window, so that its next copy is NEW.
func (c *Client) Reopen(ctx context.Context, req *ReopenRequest) (*Reopening, error) {
	return post[Reopening](ctx, c, "/v1/reopen", req)
}

// Dismiss closes open drifts, dead letters or gaps. Check each item's Problem.
func (c *Client) Dismiss(ctx context.Context, req *DismissRequest) (*DismissResponse, error) {
	return post[DismissResponse](ctx, c, "/v1/dismiss", req)
}

// StartReplay starts or resumes a replay. Follow it with Replay.
func (c *Client) StartReplay(ctx context.Context, req *ReplayRequest) (*Replay, error) {
	return post[Replay](ctx, c, "/v1/replays", req)
}

// CancelReplay stops a replay after its current transaction.
func (c *Client) CancelReplay(ctx context.Context, id string, req *CancelRequest) (*Replay, error) {
	path, err := pathWithID("/v1/replays/", id)
	if err != nil {
		return nil, err
	}
	return post[Replay](ctx, c, path+"/cancel", req)
}

// Doctor runs the checks of `dedup doctor` on the server.
func (c *Client) Doctor(ctx context.Context) (*Findings, error) {
	return call[Findings](ctx, c, &request{method: http.MethodPost, path: "/v1/doctor"})
}

func post[T any](ctx context.Context, c *Client, path string, body any) (*T, error) {
	var result T
	if err := c.Post(ctx, path, body, &result); err != nil {
		return nil, err
	}
	return &result, nil
}

func call[T any](ctx context.Context, c *Client, r *request) (*T, error) {
	var result T
	if err := c.send(ctx, r, &result); err != nil {
		return nil, err
	}
	return &result, nil
}
