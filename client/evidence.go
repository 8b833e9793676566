package client

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
)

// Evidence is the response of GET /v1/evidence.
type Evidence struct {
	HTML []byte // a self-contained page
	// Complete is false if the page lacks events, decisions or differences. It says which.
	Complete bool
}

// Evidence returns a message's history as a printable page. query is as for Explain. Its
// payload reads are audited, so it does not retry.
func (c *Client) Evidence(ctx context.Context, query url.Values) (*Evidence, error) {
	html, header, err := c.exchange(ctx, &request{method: http.MethodGet, path: "/v1/evidence", query: query, header: http.Header{"Accept": {"text/html"}}})
	if err != nil {
		return nil, err
	}
	complete := header.Get("X-Evidence-Complete")
	if complete == "" { // for example a proxy's sign-in page
		return nil, fmt.Errorf("the response from %s is not evidence", c.server)
	}
	return &Evidence{HTML: html, Complete: complete == "true"}, nil
}
