package api

import (
	"context"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/keys/decode"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// trialTimeout ends the wait for a schema, which the filter would never give up.
const trialTimeout = 20 * time.Second

type tryInput struct {
	KeyInput
	// A browser adds HTTP headers of its own, and refuses some names.
	Headers string `query:"headers" maxLength:"8000" example:"tenant-id: acme" doc:"the record's headers, each as NAME: VALUE on a line of its own. They replace the HTTP headers, which a whole record never has"`
	RawBody []byte `contentType:"application/octet-stream"`
}

func (s *server) try(ctx context.Context, in *tryInput) (*keyOutput, error) {
	headers, problem := parseHeaderLines(in.Headers)
	if problem != nil {
		return nil, problem
	}
	if in.Topic != "" && in.Scope == "" {
		return s.tryRecord(ctx, in, headers)
	}

	message := &keyInput{KeyInput: in.KeyInput, RawBody: in.RawBody}
	if in.Headers == "" {
		return s.key(ctx, message)
	}
	return s.keyWith(ctx, message, func(name string, back int) ([]byte, bool) { return topics.Nth(headers, name, back) })
}

func parseHeaderLines(lines string) (headers []kgo.RecordHeader, problem *Problem) {
	for line := range strings.Lines(lines) {
		line = strings.TrimSpace(line)
		if line == "" {
			continue
		}
		end := strings.IndexAny(line, ":=")
		if end < 1 {
			return nil, invalidValue(client.CodeQueryMalformed, "query.headers", "must have each header as NAME: VALUE", line)
		}
		headers = append(headers, kgo.RecordHeader{Key: strings.TrimSpace(line[:end]), Value: []byte(strings.TrimSpace(line[end+1:]))})
	}
	return headers, nil
}

// tryRecord runs the filter's decoder on a record of a raw topic.
func (s *server) tryRecord(ctx context.Context, in *tryInput, headers []kgo.RecordHeader) (*keyOutput, error) {
	if in.Format != "" || in.Lenient {
		return nil, invalidField(client.CodeQueryMalformed, "query.topic", "cannot be combined with format or lenient")
	}
	if _, problem := s.visibleRoute(ctx, in.Topic); problem != nil {
		return nil, problem
	}

	rec := &kgo.Record{Topic: in.Topic, Headers: headers, Value: in.RawBody}
	if rec.Value == nil { // an empty body is no tombstone
		rec.Value = []byte{}
	}
	if in.RecordKey != "" {
		rec.Key = []byte(in.RecordKey)
	}
	release, busy := s.awaitUnpacking(ctx, rec.Value, decode.Headers(s.cfg.Flows.Input, rec))
	if busy != nil {
		return nil, busy
	}
	defer release()

	ctx, cancel := context.WithTimeout(ctx, trialTimeout)
	defer cancel()
	reg, err := s.cfg.Judge.Choose(ctx, s.cfg.Previous, rec, ledger.Origin{Ingress: ledger.IngressKafka})
	if err != nil {
		s.log.ErrorContext(ctx, "PostgreSQL or the Schema Registry failed while a record was tried", "request_id", requestInfoOf(ctx).id, "error", err)
		return nil, newProblem(client.CodeLedgerUnavailable, "PostgreSQL or the Schema Registry did not answer. Retry the request.")
	}
	c := clientOf(ctx)
	scope, unreadable := topics.ParseScope(reg.TenantFlow)
	if unreadable == nil && !c.MayTenant(scope.Tenant) {
		return nil, newProblem(client.CodeScopeForbidden, "The client has no access to this record's tenant.")
	}

	flows, _ := s.cfg.Flows.On(in.Topic) // visibleRoute has checked it
	k := flows.Trial(rec, s.cfg.Judge.Value(rec), &reg)
	if k.Flow != nil {
		hideOtherTenants(c, scope, k.Flow.Settings)
	}
	return &keyOutput{Body: k}, nil
}
