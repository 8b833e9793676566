package outbox

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/http"
	"strconv"
	"sync"
	"time"

	"dedupledger/outbox/internal/receipts"
)

// maxIdleConnections is per host. Go's default of 2 closes most of a relay's connections after one use.
const maxIdleConnections = 1000

var defaultTransport = sync.OnceValue(func() http.RoundTripper {
	t, ok := http.DefaultTransport.(*http.Transport)
	if !ok {
		return http.DefaultTransport
	}
	t = t.Clone()
	t.MaxIdleConns, t.MaxIdleConnsPerHost = maxIdleConnections, maxIdleConnections
	return t
})

// HTTPSender posts each message. Unless the envelope is [HTTP], it adds an
// Idempotency-Key of "partner/key". A message with the header AS2-From is sent as
// unsigned AS2, and the MDN in the response is its receipt.
type HTTPSender struct {
	URL string
	// Header is added to each request, for credentials that should not be stored.
	Header http.Header
	// Transport defaults to a copy of [http.DefaultTransport] that keeps more connections.
	Transport http.RoundTripper
}

// Send succeeds on a 2xx status without a negative MDN or an AS4 error.
func (s *HTTPSender) Send(ctx context.Context, d *Delivery) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, s.URL, bytes.NewReader(d.Payload))
	if err != nil {
		return &SendError{Code: "http.bad_url", Pause: true, Err: err}
	}
	if s.Header != nil {
		request.Header = s.Header.Clone()
	}
	request.Header.Set("Idempotency-Key", `"`+d.Partner+"/"+d.Key+`"`)
	for name, value := range d.Headers {
		request.Header.Set(name, value)
	}
	isAS2 := completeAS2(request.Header, d)
	if isAS2 || d.Envelope == EDIFACT || d.Envelope == X12 {
		// With the usual spelling, net/http repeats a post whose connection broke. The relay
		// would not know of that copy, and take the partner's "duplicate" for a rejection.
		request.Header["idempotency-key"] = request.Header.Values("Idempotency-Key")
		request.Header.Del("Idempotency-Key")
	}
	// Following a 302 would turn the POST into a GET, whose 200 would lose the message.
	client := http.Client{Transport: s.Transport, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	if client.Transport == nil {
		client.Transport = defaultTransport()
	}
	response, err := client.Do(request)
	if err != nil {
		return &SendError{Code: networkCode(err), Pause: true, Err: err}
	}
	defer func() {
		_, _ = io.CopyN(io.Discard, response.Body, 64<<10) // allows reuse of the connection
		_ = response.Body.Close()
	}()
	switch {
	case response.StatusCode/100 != 2:
		return statusFailure(response)
	case isAS2:
		return readMDN(ctx, response, request.Header.Get("Message-ID"), d)
	case d.Envelope == AS4:
		return readSignal(response)
	}
	return nil
}

// readSignal finds an AS4 error in a 2xx response. Receipts are left to the gateway, which can verify them.
func readSignal(response *http.Response) error {
	body, err := io.ReadAll(io.LimitReader(response.Body, maxMDN))
	if code := receipts.EBMSError(body); code != "" {
		return &SendError{Code: code, Rejected: true}
	}
	if err != nil {
		return &SendError{Code: "http.no_response", Pause: true, Err: err}
	}
	return nil
}

// statusFailure blames the destination or the message, after RFC 9110 section 15.
func statusFailure(r *http.Response) error {
	e := &SendError{Code: "http." + strconv.Itoa(r.StatusCode), RetryAfter: retryAfter(r.Header)}
	switch r.StatusCode {
	case http.StatusUnauthorized, http.StatusPaymentRequired, http.StatusForbidden, http.StatusProxyAuthRequired, // the account
		http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusGone, http.StatusRequestURITooLong, // the URL
		http.StatusRequestTimeout, http.StatusMisdirectedRequest, http.StatusUpgradeRequired, // the connection
		http.StatusTooManyRequests:
		e.Pause = true
	case http.StatusConflict, http.StatusLocked, http.StatusTooEarly: // such as an earlier request with this key that still runs
	case http.StatusRequestEntityTooLarge: // temporary if it has a Retry-After
		e.Permanent = r.Header.Get("Retry-After") == ""
	default: // an unknown status counts as the x00 of its class
		e.Permanent = r.StatusCode/100 == 4
		e.Pause = !e.Permanent
	}
	return e
}

// networkCode names TLS failures, because error text is logged only at debug level.
func networkCode(err error) string {
	invalid, _ := errors.AsType[x509.CertificateInvalidError](err)
	op, _ := errors.AsType[*net.OpError](err)
	switch {
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return "http.tls_unknown_authority"
	case errors.As(err, new(x509.HostnameError)):
		return "http.tls_wrong_host"
	case invalid.Reason == x509.Expired:
		return "http.tls_expired"
	case errors.As(err, new(*tls.CertificateVerificationError)):
		return "http.tls_bad_certificate"
	case errors.Is(err, http.ErrSchemeMismatch), errors.As(err, new(tls.RecordHeaderError)):
		return "http.tls_not_offered"
	case op != nil && op.Op == "remote error": // an alert, such as for a missing client certificate
		return "http.tls_refused"
	}
	return "http.no_response"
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
