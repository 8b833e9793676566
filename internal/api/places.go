package api

import (
	"context"
	"errors"
	"strings"

	"dedupledger/internal/places"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Records reads single records of the filter's topics; places.Reader does. Its errors
// are places.AbsentError, places.DeniedError, or wrap places.ErrUnavailable.
type Records interface {
	Read(ctx context.Context, p topics.Place) (*places.Record, error)
}

// nothingThere is the one answer to a client of some tenants alone, of a place that has
// no record and of one that has another tenant's. Whose a record is stands in the record,
// so this one time access is asked for behind the look-up: then nothing that the look
// has found may show, neither what is there nor why there is nothing. Scopes that nobody
// can read are told to clients of all tenants, as everywhere.
const nothingThere = "There is nothing at this place that this client may see: no record, one that is not committed or kept no more, or one of another tenant."

// topicKind tells by its name what a topic is.
func (s *server) topicKind(topic string) topics.Kind {
	if s.cfg.Kind == nil {
		return topics.KindNone
	}
	return s.cfg.Kind(topic)
}

// placeIn reads a place as people write it: topic/partition/offset, or
// api:client/attempt, whose Topic is "" then.
func placeIn(text, at string) (ledger.Place, *Problem) {
	if call, is := strings.CutPrefix(text, apiPlace); is {
		client, attempt, ok := strings.Cut(call, "/")
		if !ok || client == "" || attempt == "" {
			return ledger.Place{}, faultyValue(CodeQueryMalformed, at, "write api:client/attempt", text)
		}
		return ledger.Place{Client: client, Attempt: attempt, Text: text}, nil
	}
	p, err := topics.ParsePlace(text)
	if err != nil {
		return ledger.Place{}, faultyValue(CodeQueryMalformed, at, "write topic/partition/offset", text)
	}
	return ledger.Place{Topic: p.Topic, Partition: p.Partition, Offset: p.Offset, Text: text}, nil
}

// read reads a record, whosever it is: what of it is told is the caller's to decide.
func (s *server) read(ctx context.Context, p topics.Place) (*places.Record, error) {
	if s.cfg.Records == nil {
		return nil, errNoKafka
	}
	return s.cfg.Records.Read(ctx, p)
}

// errNoKafka says that the service was told of no Kafka.
var errNoKafka = errors.New("api: kafka.brokers is not set")

// unread is what a client is told where a record was not read.
func (s *server) unread(ctx context.Context, c *Client, err error) *Problem {
	var absent *places.AbsentError
	var denied *places.DeniedError
	switch {
	case errors.Is(err, errNoKafka):
		return newProblem(CodeRecordsUnavailable, "This service reads no topics: kafka.brokers is not set. Name the raw record, as dedup-origin of the copy has it, or ask by scope and key.")
	case errors.As(err, &absent) && !c.AllTenants():
		return newProblem(CodeNotFound, nothingThere)
	case errors.As(err, &absent) && absent.Why == places.Gone:
		return newProblem(CodePayloadExpired, absent.Error()+".")
	case errors.As(err, &absent):
		return newProblem(CodeNotFound, absent.Error()+".")
	case errors.As(err, &denied):
		s.log.ErrorContext(ctx, "A topic may not be read", "request_id", exchangeOf(ctx).id, "error", err)
		return newProblem(CodeRecordsUnavailable, "The service's Kafka user may not read this topic; its log has the line that grants it.")
	}
	s.log.ErrorContext(ctx, "A record was not read", "request_id", exchangeOf(ctx).id, "error", err)
	return newProblem(CodeRecordsUnavailable, "Kafka did not answer. Ask again.")
}

// maySee reports whether a client may be told of a record of this scope. The zero scope
// is one that nobody can read.
func maySee(c *Client, scope topics.Scope) bool {
	return c.AllTenants() || scope.Tenant != "" && c.MayTenant(scope.Tenant)
}

// rawPlace reads a place, and of a copy, which lies in an output, that of the record
// itself.
func (s *server) rawPlace(ctx context.Context, c *Client, text string) (ledger.Place, *Problem) {
	p, problem := placeIn(text, "place")
	if problem != nil || p.Topic == "" || s.topicKind(p.Topic) == topics.KindNone || s.topicKind(p.Topic) == topics.KindRaw {
		return p, problem
	}
	rec, err := s.read(ctx, topics.Place{Topic: p.Topic, Partition: p.Partition, Offset: p.Offset})
	if err != nil {
		return p, s.unread(ctx, c, err)
	}
	of, err := topics.ReadOutput(rec.Record)
	switch {
	case err != nil && !c.AllTenants(), err == nil && !maySee(c, of.Scope):
		return p, newProblem(CodeNotFound, nothingThere)
	case err != nil:
		return p, newProblem(CodeNotFound, text+": "+err.Error()+".")
	}
	p.Topic, p.Partition, p.Offset = of.Origin.Topic, of.Origin.Partition, of.Origin.Offset
	return p, nil
}
