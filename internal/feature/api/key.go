package api

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/feature/audit/explain"
)

// KeyInput holds the parameters of /v1/key.
type KeyInput struct {
	Scope     string `query:"scope" example:"acme:as2" doc:"use this flow's extractors and options, and show each result. Cannot be combined with format or lenient"`
	Topic     string `query:"topic" example:"raw-ingest.shop" doc:"with scope: the message's raw topic, whose entry in topics.ids says where the ID is"`
	RecordKey string `query:"recordKey" maxLength:"4096" doc:"the Kafka record key, if it is part of the ID. If the topic expects tenant:flow there, any other text gives scope.malformed"`
	Format    string `query:"format" example:"edifact" doc:"an extractor, or auto (default): the dedup-key header, then format detection"`
	Lenient   bool   `query:"lenient" doc:"skip trailer checks, like a rule with lenient: true"`
}

type keyInput struct {
	KeyInput
	RawBody []byte `contentType:"application/octet-stream"`
}

type keyOutput struct{ Body *client.KeyReport }

func (s *server) keyRoute() {
	handle(s, &huma.Operation{
		OperationID: "keyOf", Method: http.MethodPost, Path: "/v1/key",
		Summary: "Extract a message's key and hashes",
		Description: "Send the message as the body and its record headers as HTTP headers (Message-ID, AS2-From, Content-Type, dedup-key, …). " +
			"Only with scope, and for a listed topic with topic, is it the key that the filter makes. " +
			"Nothing is stored or looked up. If there is no key, the response has a reason code.",
	}, auth.RoleRegister, s.key, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity)
	s.api.OpenAPI().Paths["/v1/key"].Post.RequestBody.Required = false // an empty body gives empty_payload
}

func (s *server) key(ctx context.Context, in *keyInput) (*keyOutput, error) {
	return s.keyWith(ctx, in, recordHeaders(requestInfoOf(ctx).header))
}

func (s *server) keyWith(ctx context.Context, in *keyInput, header explain.Headers) (*keyOutput, error) {
	header = withRecordKey(header, in.RecordKey)
	release, busy := s.awaitUnpacking(ctx, in.RawBody, header)
	if busy != nil {
		return nil, busy
	}
	defer release()
	if in.Scope == "" && in.Topic != "" {
		return nil, invalidField(client.CodeQueryMalformed, "query.topic", "needs scope")
	}
	if in.Scope == "" {
		return s.keyOfFormat(in, header)
	}
	if in.Format != "" || in.Lenient {
		return nil, invalidField(client.CodeQueryMalformed, "query.scope", "cannot be combined with format or lenient")
	}
	c := clientOf(ctx)
	scope, problem := s.scopeOf(c, in.Scope, "query.scope")
	if problem != nil {
		return nil, problem
	}
	if _, known := s.cfg.Flows.Set.Flow(scope.String()); !known {
		return nil, unknownFlow("query.scope")
	}
	flows, err := s.cfg.Flows.On(in.Topic)
	if err != nil {
		return nil, invalidField(client.CodeQueryMalformed, "query.topic", err.Error())
	}

	k := flows.Key(scope, in.RawBody, header)
	if in.Topic == "" {
		k.Note = flows.TopicNote(k.Key)
	}
	if in.Topic != "" && in.RecordKey != "" && flows.LacksScope(in.Topic, in.RecordKey, header) {
		k.Key = ""
		k.Code = client.CodeScopeMalformed
		k.Flow.Window = ""
	}
	hideOtherTenants(c, scope, k.Flow.Settings)
	return &keyOutput{Body: k}, nil
}

func (s *server) keyOfFormat(in *keyInput, header explain.Headers) (*keyOutput, error) {
	format := in.Format
	if format == "" {
		format = msgkey.Auto
	}
	extract, err := explain.Extract(s.cfg.Flows.Set.Version(), format, in.Lenient, header)
	if err == nil {
		k := extract(in.RawBody)
		if format == msgkey.Auto {
			k.Note = s.cfg.Flows.Note(k.Key, in.RawBody, header)
		}
		return &keyOutput{Body: k}, nil
	}
	if _, is := errors.AsType[*msgkey.UnknownError](err); is {
		return nil, invalidField(client.CodeFormat, "query.format", "must be one of "+strings.Join(msgkey.Names(), ", "))
	}
	if option, is := errors.AsType[*msgkey.OptionError](err); is {
		return nil, invalidField(client.CodeQueryMalformed, "header."+explain.PointersHeader, option.Why)
	}
	return nil, err
}

// recordHeaders exposes HTTP headers as record headers, except credentials.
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

// withRecordKey adds a record key, which no HTTP header can carry.
func withRecordKey(header explain.Headers, key string) explain.Headers {
	return func(name string, back int) ([]byte, bool) {
		if name == msgkey.HeaderRecordKey {
			return []byte(key), key != "" && back == 0
		}
		return header(name, back)
	}
}
