package api

import (
	"context"
	"errors"
	"strings"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/feature/audit/explain"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Records reads single Kafka records.
type Records = explain.Records

// hiddenDetail is all that a client limited to some tenants learns about a record it cannot
// get. The server must read a record to learn its tenant, so a missing record and another
// tenant's must look the same.
const hiddenDetail = "This client can see no record at this address. It may be missing, uncommitted, expired or owned by another tenant."

// parsePlace parses topic/partition/offset, api:client/attempt or import:ID. The last two leave Topic
// empty.
func parsePlace(text, at string) (ledger.RecordAddress, *Problem) {
	if id, is := strings.CutPrefix(text, ledger.RejectedImport); is && id != "" {
		return ledger.RecordAddress{Client: ledger.RejectedImport, Attempt: id, Text: text}, nil
	}
	if call, is := strings.CutPrefix(text, apiPlacePrefix); is {
		name, attempt, ok := strings.Cut(call, "/")
		if !ok || name == "" || attempt == "" {
			return ledger.RecordAddress{}, invalidValue(client.CodeQueryMalformed, at, "must be api:client/attempt", text)
		}
		return ledger.RecordAddress{Client: name, Attempt: attempt, Text: text}, nil
	}
	p, err := topics.ParseRecordAddress(text)
	if err != nil {
		return ledger.RecordAddress{}, invalidValue(client.CodeQueryMalformed, at, "must be topic/partition/offset", text)
	}
	return ledger.RecordAddress{Topic: p.Topic, Partition: p.Partition, Offset: p.Offset, Text: text}, nil
}

// resolve returns the topic that an address means: its ID, if the name has been reused.
func (s *server) resolve(ctx context.Context, p topics.RecordAddress) (string, *Problem) {
	if s.cfg.Actions == nil || p.Topic == "" {
		return p.Topic, nil
	}
	topic, err := s.cfg.Actions.Resolve(ctx, p)
	if err != nil {
		return "", s.actionProblem(ctx, err)
	}
	return topic, nil
}

// readProblem maps a Kafka read error to a response.
func (s *server) readProblem(ctx context.Context, c *auth.Client, err error) *Problem {
	var absent *records.AbsentError
	var denied *records.DeniedError
	switch {
	case errors.Is(err, explain.ErrNoKafka):
		return newProblem(client.CodeRecordsUnavailable, "This server cannot read Kafka: kafka.brokers is not set. Use the raw record's address from the dedup-origin header, or a scope and key.")
	case errors.As(err, &absent) && !c.AllTenants():
		return newProblem(client.CodeNotFound, hiddenDetail)
	case errors.As(err, &absent) && absent.Why == records.Gone:
		return newProblem(client.CodePayloadExpired, absent.Error()+".")
	case errors.As(err, &absent):
		return newProblem(client.CodeNotFound, absent.Error()+".")
	case errors.Is(err, records.ErrBusy):
		return payloadsBusy()
	case errors.Is(err, records.ErrSearchLimit):
		return newProblem(client.CodeSearchTimeout, "The raw record has expired, and the search of the output topics reached its limit.")
	case errors.As(err, &denied):
		s.log.ErrorContext(ctx, "Kafka denied read access to a topic", "request_id", requestInfoOf(ctx).id, "error", err)
		return newProblem(client.CodeRecordsUnavailable, "The server's Kafka user may not read this topic. The server log has the command that grants the ACL.")
	}
	s.log.ErrorContext(ctx, "Reading a record from Kafka failed", "request_id", requestInfoOf(ctx).id, "error", err)
	return newProblem(client.CodeRecordsUnavailable, "Kafka is unavailable. Retry the request.")
}

// inspectProblem maps an error of explain.Inspector to a response.
func (s *server) inspectProblem(ctx context.Context, err error) *Problem {
	switch {
	case errors.Is(err, explain.ErrHidden):
		return newProblem(client.CodeNotFound, hiddenDetail)
	case errors.As(err, new(explain.NotFoundError)):
		return newProblem(client.CodeNotFound, err.Error())
	case errors.As(err, new(explain.ExpiredError)):
		return newProblem(client.CodePayloadExpired, err.Error())
	case errors.As(err, new(*explain.ReadError)):
		return s.readProblem(ctx, clientOf(ctx), err)
	}
	return s.queryProblem(ctx, err)
}
