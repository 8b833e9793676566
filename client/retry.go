package client

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/sethvargo/go-retry"
)

const (
	defaultTries   = 5
	defaultTimeout = 10 * time.Second
	firstWait      = 100 * time.Millisecond
	longestWait    = 30 * time.Second
)

// networkError is a request that got no complete response.
type networkError struct{ error }

func (e networkError) Unwrap() error { return e.error }

// retry repeats an idempotent request while it fails in a way that may pass.
func (c *Client) retry(ctx context.Context, request func() error) error {
	backoff := retry.WithJitterPercent(25, retry.WithCappedDuration(longestWait, retry.NewExponential(firstWait)))
	for try := 1; ; try++ {
		err := request()
		requested, ok := retryAfter(err)
		if !ok || requested > longestWait || try >= cmp.Or(c.opts.Tries, defaultTries) {
			return err
		}
		wait, _ := backoff(uint64(try - 1))
		select {
		case <-ctx.Done():
			return errors.Join(err, ctx.Err())
		case <-time.After(max(wait, requested)):
		}
	}
}

func retryAfter(err error) (wait time.Duration, ok bool) {
	if response, is := errors.AsType[*Error](err); is {
		return response.RetryAfter, response.temporary()
	}
	return 0, errors.As(err, new(networkError))
}

func (p *Problem) temporary() bool {
	switch p.Status {
	case http.StatusRequestTimeout, http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable:
		return true
	default:
		// A proxy's 504 may pass. The API's own asks for a narrower search.
		return p.Status == http.StatusGatewayTimeout && p.Code == ""
	}
}

// postOnce is one try of a registration or withdrawal.
func (c *Client) postOnce(ctx context.Context, path string, body, into any) error {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(c.opts.Timeout, defaultTimeout))
	defer cancel()
	return c.Post(ctx, path, body, into)
}
