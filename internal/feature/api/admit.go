package api

import (
	"context"
	"errors"
	"maps"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
)

// Authenticator identifies the sender of a request. The auth.ErrAuth errors give 401; any other
// error gives 503.
type Authenticator interface {
	Authenticate(r *http.Request) (auth.Client, error)
}

const rejectedBodyTimeout = 2 * time.Second

// admit checks credentials, role, rate limit and body budget before the body is read.
func (s *server) admit(role auth.Role) func(huma.Context, func(huma.Context)) {
	return func(hc huma.Context, next func(huma.Context)) {
		r, w := humago.Unwrap(hc)
		x := requestInfoOf(r.Context())
		x.route = hc.Operation().Path
		c, problem := s.authenticate(r)
		if problem == nil {
			if x.client = *c.For(role); !c.Is(role) {
				x.partialRole = role
			}
			problem = s.authorize(&x.client, role, hc)
		}
		if problem == nil {
			problem = normalizeQuery(r.URL, hc.Operation().Parameters)
		}
		if problem != nil {
			if r.ContentLength != 0 { // net/http reads the body before it responds
				_ = hc.SetReadDeadline(time.Now().Add(rejectedBodyTimeout))
			}
			writeProblem(w, problem)
			return
		}
		_ = http.NewResponseController(w).SetWriteDeadline(time.Time{}) // searches and actions may take long
		held, problem := s.reserveBody(w, r, c.Name)
		if problem != nil {
			s.bodies.add(c.Name, -held)
			s.discardBody(r)
			writeProblem(w, problem)
			return
		}
		defer s.bodies.add(c.Name, -held)
		next(hc)
	}
}

func (s *server) authenticate(r *http.Request) (auth.Client, *Problem) {
	c, err := s.cfg.Auth.Authenticate(r)
	switch {
	case err == nil:
		return c, nil
	case errors.Is(err, auth.ErrAuthMissing):
		return c, newProblem(client.CodeAuthMissing, "Send the header Authorization: Bearer <token>.")
	case errors.Is(err, auth.ErrSecretMissing):
		return c, newProblem(client.CodeAuthMissing, "Send the header Authorization: Bearer <token>. This server has no tokens file, so its token is what `dedup token secret` prints.")
	case errors.Is(err, auth.ErrAuthInvalid):
		requestInfoOf(r.Context()).refusal = err.Error()
		return c, newProblem(client.CodeAuthInvalid, "")
	case errors.Is(err, auth.ErrProvider):
		requestInfoOf(r.Context()).refusal = err.Error()
		return c, newProblem(client.CodeStarting, "The server cannot reach the identity provider to check this token.")
	default:
		s.log.ErrorContext(r.Context(), "Authentication is unavailable", "request_id", requestInfoOf(r.Context()).id, "error", err)
		return c, newProblem(client.CodeStarting, "The server cannot authenticate clients yet.")
	}
}

func (s *server) authorize(c *auth.Client, role auth.Role, hc huma.Context) *Problem {
	if !c.Is(role) {
		requestInfoOf(hc.Context()).refusal = c.WhyNot(role)
		return newProblem(client.CodeAuthRole, "The client "+c.Name+" lacks the role "+string(role)+".")
	}
	if p := s.limits.take(c, 1); p != nil {
		return p
	}
	if p := checkQuery(hc.URL().RawQuery); p != nil {
		return p
	}
	if p := s.checkInstallation(hc.Header(InstallationHeader)); p != nil {
		return p
	}
	return checkMediaType(hc)
}

// InstallationHeader carries settings of the caller's configuration, encoded like a query. A
// command sends it if it took the server's address from that configuration, because a staging
// file that kept production's http.listen would otherwise release records in production.
const InstallationHeader = "Dedup-Installation"

func (s *server) checkInstallation(header string) *Problem {
	if header == "" {
		return nil
	}
	expected, _ := url.ParseQuery(header) // it returns the pairs that it can read
	for _, name := range slices.Sorted(maps.Keys(s.cfg.Installation)) {
		if expected.Has(name) && expected.Get(name) != s.cfg.Installation.Get(name) {
			return newProblem(client.CodeOtherInstallation, "The server at http.listen runs with another "+name+" than this configuration has. "+
				"Restart it if you changed its file, give each installation its own http.listen, or name the server with --server.")
		}
	}
	return nil
}

// checkMediaType requires the endpoint's Content-Type. This stops cross-site requests: a web page
// can send text/plain or an untyped body to any host, but not JSON.
func checkMediaType(hc huma.Context) *Problem {
	body := hc.Operation().RequestBody
	if body == nil {
		return nil
	}
	if _, acceptsAny := body.Content[anyType]; acceptsAny {
		return nil
	}
	got, _, err := mime.ParseMediaType(hc.Header("Content-Type"))
	if _, known := body.Content[got]; err != nil || !known {
		return newProblem(client.CodeMediaType, "Send Content-Type: application/json.")
	}
	return nil
}

// anyType marks a body of any media type. Client generators fail on */*.
const anyType = "application/octet-stream"

// clientOf returns the authenticated client.
func clientOf(ctx context.Context) *auth.Client { return &requestInfoOf(ctx).client }

// asProblem converts huma's own errors. It is a transformer so that no huma global is
// replaced.
func asProblem(_ huma.Context, _ string, v any) (any, error) {
	e, is := v.(*huma.ErrorModel)
	if !is {
		return v, nil
	}
	p := newProblem(codeOf(e.Status), e.Detail)
	if e.Status >= http.StatusInternalServerError {
		return p, nil
	}
	for _, d := range e.Errors {
		f := client.FieldError{Location: d.Location, Message: d.Message}
		if text, isText := d.Value.(string); isText && text != "" {
			f.Value = excerpt(text)
		}
		p.Errors = append(p.Errors, f)
	}
	return p, nil
}

func codeOf(status int) string {
	switch status {
	case http.StatusBadRequest:
		return client.CodeJSONMalformed
	case http.StatusRequestTimeout:
		return client.CodeRequestTimeout
	case http.StatusRequestEntityTooLarge:
		return client.CodeTooLarge
	case http.StatusUnsupportedMediaType:
		return client.CodeMediaType
	case http.StatusUnprocessableEntity:
		return client.CodeQueryMalformed
	default:
		return client.CodeInternal
	}
}

// problemResponses documents the problems of an endpoint.
func problemResponses(r huma.Registry, failures []int) map[string]*huma.Response {
	all := map[string]*huma.Response{}
	failures = slices.Concat(failures, []int{
		http.StatusUnauthorized, http.StatusForbidden, http.StatusRequestTimeout, http.StatusTooManyRequests,
		http.StatusInternalServerError, http.StatusServiceUnavailable,
	})
	for _, status := range failures {
		response := &huma.Response{
			Description: http.StatusText(status),
			Content:     map[string]*huma.MediaType{problemType: {Schema: schemaOf[Problem](r)}},
		}
		if status == http.StatusTooManyRequests || status == http.StatusServiceUnavailable {
			response.Headers = map[string]*huma.Param{"Retry-After": {Description: "seconds", Schema: &huma.Schema{Type: huma.TypeInteger}}}
		}
		all[strconv.Itoa(status)] = response
	}
	return all
}
