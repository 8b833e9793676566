package api

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/api/auth"
	"dedupledger/internal/explain"
	"dedupledger/topics/msgkey"
)

type keyInput struct {
	Scope   string `query:"scope" example:"acme:as2" doc:"tenant:flow whose chain and options are used; shows every extractor tried. Not beside format and lenient"`
	Format  string `query:"format" example:"edifact" doc:"an extractor, or auto (default): the header dedup-key, then what the body looks like"`
	Lenient bool   `query:"lenient" doc:"do not look at trailers, as a rule with lenient: true"`
	RawBody []byte `contentType:"*/*"`
}

type keyOutput struct{ Body *client.KeyReport }

func (s *server) keyRoute() {
	handle(s, &huma.Operation{
		OperationID: "keyOf", Method: http.MethodPost, Path: "/v1/key",
		Summary: "The key and the hashes of a message, as the filter finds them",
		Description: "The body is the message, its headers are the record's (Message-ID, AS2-From, Content-Type, dedup-key, …). " +
			"Nothing is stored or looked up. A message without a key is answered with the closed code.",
	}, auth.RoleRegister, s.key, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity)
	s.api.OpenAPI().Paths["/v1/key"].Post.RequestBody.Required = false // no message is one, too: empty_payload
}

func (s *server) key(ctx context.Context, in *keyInput) (*keyOutput, error) {
	header := recordHeaders(exchangeOf(ctx).header)
	if in.Scope == "" {
		return keyOfFormat(in, header)
	}
	if in.Format != "" || in.Lenient {
		return nil, faulty(client.CodeQueryMalformed, "query.scope", "takes the flow's own chain and options: leave out format and lenient")
	}
	c := clientOf(ctx)
	scope, problem := s.scopeOf(c, in.Scope, "query.scope")
	if problem != nil {
		return nil, problem
	}
	if _, known := s.cfg.Flows.Set.Flow(scope.String()); !known {
		return nil, unknownFlow("query.scope")
	}
	k := s.cfg.Flows.Key(scope, in.RawBody, header)
	hideOthers(c, scope, k.Flow.Settings)
	return &keyOutput{Body: k}, nil
}

func keyOfFormat(in *keyInput, header explain.Headers) (*keyOutput, error) {
	format := in.Format
	if format == "" {
		format = msgkey.Auto
	}
	extract, err := explain.Extract(format, in.Lenient, header)
	if err == nil {
		return &keyOutput{Body: extract(in.RawBody)}, nil
	}
	if _, is := errors.AsType[*msgkey.UnknownError](err); is {
		return nil, faulty(client.CodeFormat, "query.format", "write one of "+strings.Join(msgkey.Names(), ", "))
	}
	if option, is := errors.AsType[*msgkey.OptionError](err); is {
		return nil, faulty(client.CodeQueryMalformed, "header."+explain.PointersHeader, option.Why)
	}
	return nil, err
}

// recordHeaders takes the headers of a request for those of a record: counted from the
// last, names in any case. What was sent to the service itself is none of them.
func recordHeaders(h http.Header) explain.Headers {
	return func(name string, back int) ([]byte, bool) {
		canonical := http.CanonicalHeaderKey(name)
		if slices.Contains([]string{"Authorization", "Cookie", "Proxy-Authorization"}, canonical) {
			return nil, false
		}
		values := h[canonical]
		if back < 0 || back >= len(values) {
			return nil, false
		}
		return []byte(values[len(values)-1-back]), true
	}
}
