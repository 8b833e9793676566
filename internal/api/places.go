package api

import (
	"context"
	"errors"
	"strings"

	"dedupledger/client"
	"dedupledger/internal/api/auth"
	"dedupledger/internal/explain"
	"dedupledger/internal/records"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Records reads single Kafka records.
type Records = explain.Records

// nothingThere is the one answer to a client of some tenants alone, of a place that has
// no record and of one that has another tenant's. Whose a record is stands in the record,
// so this one time access is asked for behind the look-up: then nothing that the look
// has found may show, neither what is there nor why there is nothing. Scopes that nobody
// can read are told to clients of all tenants, as everywhere.
const nothingThere = "There is nothing at this place that this client may see: no record, one that is not committed or kept no more, or one of another tenant."

// placeIn reads a place as people write it: topic/partition/offset, or
// api:client/attempt, whose Topic is "" then.
func placeIn(text, at string) (ledger.Place, *Problem) {
	if call, is := strings.CutPrefix(text, apiPlace); is {
		name, attempt, ok := strings.Cut(call, "/")
		if !ok || name == "" || attempt == "" {
			return ledger.Place{}, faultyValue(client.CodeQueryMalformed, at, "write api:client/attempt", text)
		}
		return ledger.Place{Client: name, Attempt: attempt, Text: text}, nil
	}
	p, err := topics.ParsePlace(text)
	if err != nil {
		return ledger.Place{}, faultyValue(client.CodeQueryMalformed, at, "write topic/partition/offset", text)
	}
	return ledger.Place{Topic: p.Topic, Partition: p.Partition, Offset: p.Offset, Text: text}, nil
}

// unread is what a client is told where a record was not read.
func (s *server) unread(ctx context.Context, c *auth.Client, err error) *Problem {
	var absent *records.AbsentError
	var denied *records.DeniedError
	switch {
	case errors.Is(err, explain.ErrNoKafka):
		return newProblem(client.CodeRecordsUnavailable, "This service reads no topics: kafka.brokers is not set. Name the raw record, as dedup-origin of the copy has it, or ask by scope and key.")
	case errors.As(err, &absent) && !c.AllTenants():
		return newProblem(client.CodeNotFound, nothingThere)
	case errors.As(err, &absent) && absent.Why == records.Gone:
		return newProblem(client.CodePayloadExpired, absent.Error()+".")
	case errors.As(err, &absent):
		return newProblem(client.CodeNotFound, absent.Error()+".")
	case errors.As(err, &denied):
		s.log.ErrorContext(ctx, "A topic may not be read", "request_id", exchangeOf(ctx).id, "error", err)
		return newProblem(client.CodeRecordsUnavailable, "The service's Kafka user may not read this topic; its log has the line that grants it.")
	}
	s.log.ErrorContext(ctx, "A record was not read", "request_id", exchangeOf(ctx).id, "error", err)
	return newProblem(client.CodeRecordsUnavailable, "Kafka did not answer. Ask again.")
}

// inspectProblem maps an error of explain.Inspector to a response.
func (s *server) inspectProblem(ctx context.Context, err error) *Problem {
	switch {
	case errors.Is(err, explain.ErrHidden):
		return newProblem(client.CodeNotFound, nothingThere)
	case errors.As(err, new(explain.NotFoundError)):
		return newProblem(client.CodeNotFound, err.Error())
	case errors.As(err, new(explain.ExpiredError)):
		return newProblem(client.CodePayloadExpired, err.Error())
	case errors.As(err, new(*explain.ReadError)):
		return s.unread(ctx, clientOf(ctx), err)
	}
	return s.askProblem(ctx, err)
}
