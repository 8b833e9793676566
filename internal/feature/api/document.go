package api

import (
	"cmp"
	"context"
	"encoding/base64"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/core/review"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/decode"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Decoder is the filter's code for a document; see decode.Evaluator.Request. It limits its own
// lookups, because the time for parsing must not count against them.
type Decoder func(ctx context.Context, scope topics.Scope, rec *kgo.Record, o ledger.Origin) (ledger.Registration, error)

// checkSchema is the body of a single registration.
type checkSchema struct{}

func (checkSchema) Schema(r huma.Registry) *huma.Schema {
	return &huma.Schema{OneOf: []*huma.Schema{schemaOf[client.CheckRequest](r), schemaOf[client.DocumentRequest](r)}}
}

// readRequest reads a client.CheckRequest or a client.DocumentRequest.
func (s *server) readRequest(ctx context.Context, in *registerInput) (request, *Problem) {
	c, o := clientOf(ctx), readObject(in.RawBody, "body")
	if _, given := o.given("document"); !given {
		it := o.item()
		it.attempt = o.attemptOr(it.attempt, in.Attempt)
		return s.buildRequest(c, it, o)
	}
	o.allowOnly("scope", "topic", "document", "headers", "sender", "sourceService", "attempt", "fresh")
	it := item{scope: o.scope(), key: "unknown", source: o.name("sourceService", client.CodeSourceService, maxSource), fresh: o.boolean("fresh")}
	it.attempt = o.attemptOr(o.name("attempt", client.CodeAttempt, maxAttempt), in.Attempt)
	rec := o.record()
	rec.Topic = s.topicOf(o)
	q, problem := s.buildRequest(c, it, o) // checks the scope and its flow
	if problem != nil {
		return q, problem
	}
	r, problem := s.decode(ctx, q.scope, rec, q.call.Origin)
	r.SourceService = cmp.Or(it.source, r.SourceService)
	q.call = ledger.Request{Registration: r, Named: q.call.Named, AllowedIngress: q.call.AllowedIngress, Shared: true, ByDocument: true}
	return q, problem
}

// topicOf returns the member topic, if a topic's entry can choose the document's key.
func (s *server) topicOf(o *object) string {
	const longest = 249
	topic, err := s.cfg.Flows.Set.TopicFor(s.cfg.Flows.Router, o.optional("topic", longest))
	if err != nil {
		o.addError(client.CodeQueryMalformed, "topic", err.Error(), nil)
	}
	return topic
}

// record returns the members document, headers and sender as the filter would get them.
func (o *object) record() *kgo.Record {
	text, _ := o.text("document")
	value, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		o.addError(client.CodeJSONMalformed, "document", "must be base64 with padding", nil)
	}
	rec := &kgo.Record{Value: value}
	if raw, given := o.given("headers"); given {
		headers := readObject(raw, o.location("headers"))
		for _, name := range slices.Sorted(maps.Keys(headers.members)) {
			text, _ := headers.text(name)
			rec.Headers = append(rec.Headers, kgo.RecordHeader{Key: name, Value: []byte(text)})
		}
		o.code, o.fieldErrors = cmp.Or(o.code, headers.code), append(o.fieldErrors, headers.fieldErrors...)
	}
	if sender := o.optional("sender", 200); sender != "" {
		rec.Headers = append(rec.Headers, kgo.RecordHeader{Key: topics.HeaderSender, Value: []byte(sender)})
	}
	return rec
}

// decode refuses what the filter would call INVALID, and a batch, which has no one verdict.
func (s *server) decode(ctx context.Context, scope topics.Scope, rec *kgo.Record, o ledger.Origin) (r ledger.Registration, problem *Problem) {
	header := decode.Headers(s.cfg.Flows.Input, rec)
	release, problem := s.awaitUnpacking(ctx, rec.Value, header)
	if problem != nil {
		return r, problem
	}
	defer release()
	if problem = s.checkSingle(scope, rec, header); problem != nil {
		return r, problem
	}
	r, err := s.cfg.Decode(ctx, scope, rec, o)
	if err != nil {
		s.log.ErrorContext(ctx, "PostgreSQL or the Schema Registry failed while a document was read", "request_id", requestInfoOf(ctx).id, "error", err)
		return r, newProblem(client.CodeLedgerUnavailable, "PostgreSQL or the Schema Registry did not answer. Nothing was registered. Retry with the same attempt.")
	}
	if len(r.Keys) == 0 && !r.IsHeldEmptyFile() {
		problem = deadLetter(r.Reason)
	}
	return r, problem
}

// checkSingle reads a file as the split stage does, and refuses what that would cut or refuse.
// A listed topic's value is not read as a file.
func (s *server) checkSingle(scope topics.Scope, rec *kgo.Record, header split.Lookup) *Problem {
	if rec.Topic != "" && rules.NewKeyer(s.cfg.Flows.Set).OnTopic(rec.Topic).Listed() {
		return nil
	}

	value := rec.Value
	cut := container.CutEDI(value, header, true)
	several := cut.Messages > 1 || cut.Len() > 0 || cut.Code == split.CodeAttachments

	splits := false
	if s.cfg.Flows.Set != nil {
		flow, known := s.cfg.Flows.Set.Flow(scope.String())
		splits = known && flow.Splits()
		several = several || known && cut.Messages == 0 && cut.Code == "" && flow.Cut(value, header).Package
	}

	switch {
	case several:
		return newProblem(client.CodeDocumentBatch, "It has several messages, and nothing was registered. "+
			"Cut it with `dedup split` and send each part, or produce it to the hub's intake topic.")
	case cut.Code != "" && splits: // it may hide a batch
		return deadLetter(string(cut.Code))
	}
	return nil
}

func deadLetter(code string) *Problem {
	problem := newProblem(code, "Nothing was registered. The filter would send this document to dead-letter.")
	if problem.Title, problem.Status = review.Advise(code).Summary, http.StatusUnprocessableEntity; code == topics.CodeRecordTooLarge {
		problem.Status = http.StatusRequestEntityTooLarge
	}
	return problem
}

// heldEmptyFile is the verdict on an empty file that the answer for its feed holds. Nothing is registered.
func heldEmptyFile(r *ledger.Request) client.Verdict {
	now := client.Time(time.Now())
	return client.Verdict{
		Status: client.StatusSeen, Reason: r.Reason, Process: new(r.Observe), Scope: r.TenantFlow,
		FirstSeenAt: now, ExpiresAt: now, AnsweredBy: answeredCold,
	}
}

// completeVerdict says what the filter would do with a document. The id of a first version is the
// one that later versions name, also those that come through Kafka.
func completeVerdict(v *client.Verdict, r *ledger.Request, result *ledger.RequestResult) {
	f := topics.FactsOf(&r.Registration)
	v.Facts = client.Facts{Format: f.Format, Type: f.Type, Partner: f.Partner, Number: f.Number, Wrappers: f.Wrappers, Member: f.Member}

	version := ledger.IsCorrection(result.Verdict, result.Reason)
	v.Process, v.ID = new(result.Verdict == ledger.New || version || r.Observe), result.Entry.FirstID()
	if r.CopyKey() != "" && result.Matched == "" { // it may have taken the key of a delivered copy
		v.Key = result.Entry.Key
	}
	if row := result.Entry.Scope; r.HasPeers() && row != r.Keys[0].Scope { // it is held with its neighbor
		v.LedgerScope = row
	}
	if r.IsUnkeyed() {
		v.Reason = ledger.Unkeyed
	}
	if result.Verdict == ledger.Seen { // other bytes with the same content
		v.PayloadHashDrift = false
	}
	if version && slices.ContainsFunc(r.Keys, func(k ledger.Key) bool { return ledger.NamesDocument(k.Key) }) {
		v.VersionOf = v.ID
	}
	if *v.Process && result.Verdict != ledger.New {
		v.ID = uuid.NewSHA1(v.ID, []byte(r.Origin.Client+"/"+r.Origin.Attempt))
	}
}
