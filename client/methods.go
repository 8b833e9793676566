package client

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strconv"

	"github.com/google/uuid"
)

// CheckAndRegister registers a message unless its key is known. After an error the outcome
// may be unknown: neither process nor drop the message, and call again with the same Attempt.
//
// Set Attempt to an ID that survives redelivery. The default, a random ID, protects only
// the retries within this call.
func (c *Client) CheckAndRegister(ctx context.Context, req *CheckRequest) (v *Verdict, err error) {
	body := withAttempt(*req)
	err = c.retry(ctx, func() (err error) {
		defer body.markRetry()
		v, err = c.CheckAndRegisterOnce(ctx, &body)
		return err
	})
	return v, err
}

// CheckAndRegisterOnce is one try of CheckAndRegister, for callers that retry themselves.
// It adds no Attempt.
func (c *Client) CheckAndRegisterOnce(ctx context.Context, req *CheckRequest) (*Verdict, error) {
	var v Verdict
	if err := c.postOnce(ctx, "/v1/check-and-register", req, &v); err != nil {
		return nil, err
	}
	if err := v.Validate(); err != nil {
		return nil, err
	}
	return &v, nil
}

// CheckAndRegisterBatch returns a verdict or a problem for each item, in order. Treat an
// item's problem like an error of CheckAndRegister.
func (c *Client) CheckAndRegisterBatch(ctx context.Context, items []CheckRequest) ([]BatchResult, error) {
	req := BatchRequest{Items: make([]CheckRequest, len(items))}
	results := make([]BatchResult, len(items))
	for i, item := range items {
		req.Items[i] = withAttempt(item)
		if invalid, is := errors.AsType[*Error](checkUTF8("body.items["+strconv.Itoa(i)+"]", item)); is {
			results[i].Problem = &invalid.Problem
		}
	}
	answered := false
	err := c.retry(ctx, func() error {
		if err := c.sendUndecided(ctx, req.Items, results); err != nil {
			return err
		}
		answered = true
		for _, result := range results {
			if result.undecided() {
				return &Error{Problem: *result.Problem}
			}
		}
		return nil
	})
	// A failed retry must not hide the verdicts of the other items.
	if !answered {
		return nil, err
	}
	return results, nil
}

// sendUndecided sends the items that have no final result and stores their results.
func (c *Client) sendUndecided(ctx context.Context, items []CheckRequest, results []BatchResult) error {
	req := BatchRequest{Items: []CheckRequest{}}
	var indexes []int
	for i, result := range results {
		if result.undecided() {
			req.Items, indexes = append(req.Items, items[i]), append(indexes, i)
			items[i].markRetry()
		}
	}
	if len(indexes) == 0 && len(items) > 0 {
		return nil
	}
	var response BatchResponse
	if err := c.postOnce(ctx, "/v1/check-and-register/batch", req, &response); err != nil {
		return err
	}
	if len(response.Results) != len(indexes) {
		return fmt.Errorf("%s returned %d results for %d items", c.server, len(response.Results), len(indexes))
	}
	for i, result := range response.Results {
		results[indexes[i]] = result
	}
	return nil
}

func (o BatchResult) undecided() bool {
	return o.Verdict == nil && (o.Problem == nil || o.Problem.temporary())
}

func withAttempt(req CheckRequest) CheckRequest {
	if req.Attempt == nil {
		req.Attempt = new(uuid.NewString())
	}
	return req
}

// markRetry makes further tries bypass the cache. A lost response may have been NEW while
// Redis still holds the key's withdrawn row, which would answer SEEN.
func (r *CheckRequest) markRetry() { r.Fresh = new(true) }

// Withdraw undoes a NEW that the caller could not process, so that the next copy is NEW.
func (c *Client) Withdraw(ctx context.Context, req *WithdrawRequest) (*Withdrawal, error) {
	var w Withdrawal
	if err := c.retry(ctx, func() error { return c.postOnce(ctx, "/v1/withdraw", req, &w) }); err != nil {
		return nil, err
	}
	if w.ID == uuid.Nil {
		return nil, errors.New("the response does not confirm the withdrawal")
	}
	return &w, nil
}

// Search returns one page of accepted messages. query has the parameters of
// GET /v1/registrations; set cursor to the page's Next to continue.
func (c *Client) Search(ctx context.Context, query url.Values) (*RegistrationPage, error) {
	page, err := get[RegistrationPage](ctx, c, "/v1/registrations", query)
	if err != nil {
		return nil, err
	}
	if page.Items == nil {
		return nil, errors.New("the response is not a search result")
	}
	return page, nil
}
