// Package client calls the dedup-ledger HTTP API and defines its request and response
// types. The server generates its OpenAPI document from the same types.
//
// Client has a method for every operation. Strings must be valid UTF-8: otherwise nothing is
// sent, and the error is an *Error with status 400 that names the field.
package client

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"
)

const (
	// timeout limits one request. It exceeds any sensible http.search_timeout.
	timeout = 2 * time.Minute
	// Size limits, in bytes.
	maxResponse = 64 << 20
	maxToken    = 64 << 10 // a JWT lists its user's groups
)

// Options configure a Client. All fields are optional.
type Options struct {
	// Token is the bearer token.
	Token string
	// TokenFile replaces Token. It is read for every request, so it can be rotated.
	TokenFile string
	UserAgent string
	// Transport replaces http.DefaultTransport, for example to use a client certificate.
	Transport http.RoundTripper
	// Tries limits how often a request is sent; the default is 5. Get, Post and
	// operator actions never retry.
	Tries int
	// Timeout limits one try of a registration or withdrawal; the default is 10 seconds.
	Timeout time.Duration
}

// Client calls one server. It is safe for concurrent use.
type Client struct {
	server *url.URL
	opts   Options
	http   *http.Client
}

// New returns a client for a base URL such as http://127.0.0.1:8080.
func New(server string, opts Options) (*Client, error) {
	u, err := url.Parse(server)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.RawQuery != "" || u.User != nil {
		return nil, fmt.Errorf("server %q: must be http://host:port or https://host:port", server)
	}
	return &Client{server: u, opts: opts, http: &http.Client{
		Timeout:   timeout,
		Transport: opts.Transport,
		// A redirect could leak the token.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}, nil
}

// Get requests path and decodes the JSON response. An error response is returned as
// *Error.
func (c *Client) Get(ctx context.Context, path string, query url.Values, into any) error {
	return c.send(ctx, &request{method: http.MethodGet, path: path, query: query}, into)
}

// Post sends body as JSON and handles the response like Get.
func (c *Client) Post(ctx context.Context, path string, body, into any) error {
	text, err := json.Marshal(body)
	if err != nil {
		return fmt.Errorf("encoding the request: %w", err)
	}
	// The second check covers values that encode themselves, such as json.RawMessage.
	if err := cmp.Or(checkUTF8("body", body), checkUTF8("body", string(text))); err != nil {
		return err
	}
	return c.send(ctx, &request{method: http.MethodPost, path: path, contentType: "application/json", body: text}, into)
}

type request struct {
	method, path string
	query        url.Values
	header       http.Header // replaces the defaults
	contentType  string
	body         []byte
}

// send decodes the JSON response to r.
func (c *Client) send(ctx context.Context, r *request, into any) error {
	text, _, err := c.exchange(ctx, r)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, into); err != nil {
		return fmt.Errorf("reading the response from %s: %w", c.server, err)
	}
	return nil
}

// exchange returns the body and header of a successful response.
func (c *Client) exchange(ctx context.Context, r *request) ([]byte, http.Header, error) {
	out, err := c.build(ctx, r)
	if err != nil {
		return nil, nil, err
	}
	response, err := c.http.Do(out)
	if err != nil {
		return nil, nil, networkError{fmt.Errorf("calling the API: %w", err)}
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(io.LimitReader(response.Body, maxResponse+1))
	switch {
	case err != nil:
		return nil, nil, networkError{fmt.Errorf("reading the response from %s: %w", c.server, err)}
	case len(text) > maxResponse:
		return nil, nil, fmt.Errorf("the response from %s exceeds %d bytes", c.server, maxResponse)
	case response.StatusCode >= http.StatusMultipleChoices:
		return nil, nil, c.responseError(response, text)
	}
	return text, response.Header, nil
}

func (c *Client) build(ctx context.Context, r *request) (*http.Request, error) {
	at := c.server.JoinPath(r.path) //nolint:gosec // the callers escape an ID in it
	at.RawQuery = r.query.Encode()
	out, err := http.NewRequestWithContext(ctx, r.method, at.String(), bytes.NewReader(r.body))
	if err != nil {
		return nil, fmt.Errorf("building the request to %s: %w", c.server, err)
	}
	out.Header.Set("Accept", "application/json")
	out.Header.Set("User-Agent", cmp.Or(c.opts.UserAgent, "dedup-ledger-client"))
	if r.contentType != "" {
		out.Header.Set("Content-Type", r.contentType)
	}
	for name, values := range r.header {
		out.Header[http.CanonicalHeaderKey(name)] = values
	}
	if err := c.authorize(out); err != nil {
		return nil, err
	}
	return out, cmp.Or(checkUTF8("path", r.path), checkValues("query", r.query), checkValues("header", out.Header))
}

func (c *Client) responseError(response *http.Response, text []byte) error {
	r := &Error{Server: c.server.String(), RequestID: response.Header.Get("X-Request-Id")}
	if json.Unmarshal(text, &r.Problem) != nil || r.Code == "" {
		r.Problem = Problem{} // not an API response, for example a proxy's error page
	}
	r.Status = response.StatusCode
	if seconds, err := strconv.ParseUint(response.Header.Get("Retry-After"), 10, 31); err == nil {
		r.RetryAfter = time.Duration(seconds) * time.Second
	}
	return r
}

// authorize reads the token file and sets the Authorization header.
func (c *Client) authorize(r *http.Request) error {
	if c.opts.TokenFile == "" {
		if c.opts.Token != "" {
			r.Header.Set("Authorization", "Bearer "+c.opts.Token)
		}
		return nil
	}
	f, err := os.Open(c.opts.TokenFile)
	if err != nil {
		return fmt.Errorf("reading the token: %w", err)
	}
	defer func() { _ = f.Close() }()
	text, err := io.ReadAll(io.LimitReader(f, maxToken+1))
	if err != nil {
		return fmt.Errorf("reading the token: %w", err)
	}
	token := tokenIn(string(text))
	if token == "" || len(text) > maxToken || strings.ContainsFunc(token, func(c rune) bool { return c <= ' ' || c > '~' }) {
		return errors.New(c.opts.TokenFile + " holds no token: expected only the first line of the output of dedup token new")
	}
	r.Header.Set("Authorization", "Bearer "+token)
	return nil
}
