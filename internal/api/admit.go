package api

import (
	"context"
	"errors"
	"mime"
	"net/http"
	"slices"
	"strconv"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"dedupledger/client"
	"dedupledger/internal/api/auth"
)

// Authenticator tells who sends a request. Its errors are ErrAuthMissing,
// ErrAuthInvalid and ErrAuthUnset; any other is a fault of ours and answered with 503.
type Authenticator interface {
	Authenticate(r *http.Request) (auth.Client, error)
}

// admit refuses who may not use an endpoint, before anything is read of the request.
func (s *server) admit(role auth.Role) func(huma.Context, func(huma.Context)) {
	return func(hc huma.Context, next func(huma.Context)) {
		r, w := humago.Unwrap(hc)
		x := exchangeOf(r.Context())
		x.route = hc.Operation().Path
		c, problem := s.authenticated(r)
		if problem == nil {
			x.client = c
			problem = s.admitted(&x.client, role, hc)
		}
		if problem != nil {
			writeProblem(w, problem)
			return
		}
		next(hc)
	}
}

func (s *server) authenticated(r *http.Request) (auth.Client, *Problem) {
	c, err := s.cfg.Auth.Authenticate(r)
	switch {
	case err == nil:
		return c, nil
	case errors.Is(err, auth.ErrAuthMissing):
		return c, newProblem(client.CodeAuthMissing, "Send the header Authorization: Bearer <token>.")
	case errors.Is(err, auth.ErrAuthUnset):
		return c, newProblem(client.CodeAuthMissing, "No tokens are set (http.tokens_file), so only calls over loopback are served, and none that a proxy passed on.")
	case errors.Is(err, auth.ErrAuthInvalid):
		return c, newProblem(client.CodeAuthInvalid, "")
	default:
		s.log.ErrorContext(r.Context(), "No client can be told", "request_id", exchangeOf(r.Context()).id, "error", err)
		return c, newProblem(client.CodeStarting, "The service cannot tell its clients yet.")
	}
}

func (s *server) admitted(c *auth.Client, role auth.Role, hc huma.Context) *Problem {
	if !c.Is(role) {
		return newProblem(client.CodeAuthRole, "The client "+c.Name+" lacks the role "+string(role)+".")
	}
	if p := s.limits.take(c, 1); p != nil {
		return p
	}
	if p := checkQuery(hc.URL().RawQuery); p != nil {
		return p
	}
	return mediaType(hc)
}

// mediaType demands what the endpoint reads. A missing one is none: a page in a browser
// may send text/plain, or a body without a type, to any host; not JSON.
func mediaType(hc huma.Context) *Problem {
	body := hc.Operation().RequestBody
	if body == nil {
		return nil
	}
	if _, whatever := body.Content[anyType]; whatever {
		return nil
	}
	got, _, err := mime.ParseMediaType(hc.Header("Content-Type"))
	if _, known := body.Content[got]; err != nil || !known {
		return newProblem(client.CodeMediaType, "Send Content-Type: application/json.")
	}
	return nil
}

const anyType = "*/*"

// clientOf is who sends the request; an endpoint is asked by nobody unknown.
func clientOf(ctx context.Context) *auth.Client { return &exchangeOf(ctx).client }

// asProblem gives huma's own errors our form: of parameters, and of a body that cannot
// be read. It is a transformer of this API, so that nothing global is replaced.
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
			f.Value = shown(text)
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
