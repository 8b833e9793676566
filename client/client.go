// Package client calls the dedup-ledger HTTP API and defines its request and response
// types. The server generates its OpenAPI document from the same types.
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
	"strings"
	"time"
)

const (
	// timeout is of one request: longer than the longest search_timeout that is wise.
	timeout = 2 * time.Minute
	// mostAnswer of an answer is read, in bytes.
	mostAnswer = 64 << 20
	mostToken  = 4096
)

// Options configure a Client. All fields are optional.
type Options struct {
	// TokenFile holds the bearer token. It is read for every request, so it can be rotated.
	TokenFile string
	UserAgent string
	// Transport replaces http.DefaultTransport, for example to use a client certificate.
	Transport http.RoundTripper
}

// Client asks one server.
type Client struct {
	server *url.URL
	opts   Options
	http   *http.Client
}

// New makes a client. tokenFile may be "": then no token is sent. It is read for each
// request. agent is the User-Agent.
func New(server string, opts Options) (*Client, error) {
	u, err := url.Parse(server)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.RawQuery != "" || u.User != nil {
		return nil, fmt.Errorf("server %q: write http://host:port or https://host:port", server)
	}
	return &Client{server: u, opts: opts, http: &http.Client{
		Timeout:   timeout,
		Transport: opts.Transport,
		// A token is for this server.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}, nil
}

// Get asks at a path and reads the answer into it. The error is a *Error where the
// server answered.
func (c *Client) Get(ctx context.Context, path string, query url.Values, into any) error {
	return c.send(ctx, http.MethodGet, path, query, nil, into)
}

// Post sends a body as JSON, likewise.
func (c *Client) Post(ctx context.Context, path string, body, into any) error {
	text, err := json.Marshal(body)
	if err != nil {
		return fmt.Errorf("writing the request: %w", err)
	}
	return c.send(ctx, http.MethodPost, path, nil, text, into)
}

func (c *Client) send(ctx context.Context, method, path string, query url.Values, body []byte, into any) error {
	at := c.server.JoinPath(path)
	at.RawQuery = query.Encode()
	r, err := http.NewRequestWithContext(ctx, method, at.String(), bytes.NewReader(body))
	if err != nil {
		return fmt.Errorf("asking %s: %w", c.server, err)
	}
	r.Header.Set("Accept", "application/json")
	r.Header.Set("User-Agent", cmp.Or(c.opts.UserAgent, "dedup-ledger-client"))
	if body != nil {
		r.Header.Set("Content-Type", "application/json")
	}
	if err := c.authorize(r); err != nil {
		return err
	}
	answer, err := c.http.Do(r)
	if err != nil {
		return fmt.Errorf("asking the API: %w", err)
	}
	defer func() { _ = answer.Body.Close() }() // all that is wanted has been read
	text, err := io.ReadAll(io.LimitReader(answer.Body, mostAnswer+1))
	if err != nil {
		return fmt.Errorf("reading the answer of %s: %w", c.server, err)
	}
	if len(text) > mostAnswer {
		return fmt.Errorf("the answer of %s is longer than %d bytes", c.server, mostAnswer)
	}
	if answer.StatusCode >= http.StatusMultipleChoices {
		return c.refused(answer, text)
	}
	if err := json.Unmarshal(text, into); err != nil {
		return fmt.Errorf("reading the answer of %s: %w", c.server, err)
	}
	return nil
}

func (c *Client) refused(answer *http.Response, text []byte) error {
	r := &Error{Server: c.server.String(), RequestID: answer.Header.Get("X-Request-Id")}
	if json.Unmarshal(text, &r.Problem) != nil || r.Code == "" {
		r.Problem = Problem{} // of a proxy, or of something else
	}
	r.Status = answer.StatusCode
	return r
}

// authorize adds the token as the file has it now.
func (c *Client) authorize(r *http.Request) error {
	if c.opts.TokenFile == "" {
		return nil
	}
	f, err := os.Open(c.opts.TokenFile)
	if err != nil {
		return fmt.Errorf("reading the token: %w", err)
	}
	defer func() { _ = f.Close() }()
	text, err := io.ReadAll(io.LimitReader(f, mostToken+1))
	if err != nil {
		return fmt.Errorf("reading the token: %w", err)
	}
	token := strings.TrimRight(string(text), "\r\n")
	if token == "" || len(text) > mostToken || strings.ContainsFunc(token, func(c rune) bool { return c <= ' ' || c > '~' }) {
		return errors.New(c.opts.TokenFile + " holds no token: it has one line, as dedup token new prints it")
	}
	r.Header.Set("Authorization", "Bearer "+token)
	return nil
}
