package outbox

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"strconv"
	"time"
)

// HTTPSender posts each message. Unless the envelope is [HTTP], it adds an
// Idempotency-Key of "partner/key".
type HTTPSender struct {
	URL string
	// Header is added to each request, for credentials that should not be stored.
	Header http.Header
	// Transport defaults to [http.DefaultTransport].
	Transport http.RoundTripper
}

// Send succeeds on a 2xx status. Network errors, 401, 403, 408, 409, 425, 429 and 5xx are
// retried; any other status is permanent.
func (s *HTTPSender) Send(ctx context.Context, d *Delivery) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, s.URL, bytes.NewReader(d.Payload))
	if err != nil {
		return &SendError{Code: "http.bad_url", Err: err}
	}
	if s.Header != nil {
		request.Header = s.Header.Clone()
	}
	request.Header.Set("Idempotency-Key", `"`+d.Partner+"/"+d.Key+`"`)
	for name, value := range d.Headers {
		request.Header.Set(name, value)
	}
	// Following a 302 would turn the POST into a GET, whose 200 would lose the message.
	client := http.Client{Transport: s.Transport, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	response, err := client.Do(request)
	if err != nil {
		return &SendError{Code: "http.no_response", Err: err}
	}
	defer func() { _ = response.Body.Close() }()
	_, _ = io.CopyN(io.Discard, response.Body, 64<<10) // allows reuse of the connection
	status := response.StatusCode
	if status/100 == 2 {
		return nil
	}
	return &SendError{Code: "http." + strconv.Itoa(status), Permanent: !retryable(status), RetryAfter: retryAfter(response.Header)}
}

func retryable(status int) bool {
	switch status {
	case http.StatusUnauthorized, http.StatusForbidden, // the credentials are at fault, not the message
		http.StatusConflict, // an earlier request with this key is still running
		http.StatusRequestTimeout, http.StatusTooEarly, http.StatusTooManyRequests:
		return true
	}
	return status >= http.StatusInternalServerError
}

// retryAfter reads seconds or a date, which it compares with the server's own clock.
func retryAfter(h http.Header) time.Duration {
	value := h.Get("Retry-After")
	if seconds, err := strconv.ParseInt(value, 10, 32); err == nil {
		return time.Duration(seconds) * time.Second
	}
	at, err := http.ParseTime(value)
	if err != nil {
		return 0
	}
	if now, err := http.ParseTime(h.Get("Date")); err == nil {
		return at.Sub(now)
	}
	return time.Until(at)
}
