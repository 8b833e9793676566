package api

import (
	"context"
	"crypto/sha256"
	"errors"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/explain"
	"dedupledger/internal/places"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Judge makes of a raw record what the filter does; processor.Again does.
type Judge interface {
	Registration(rec *kgo.Record, o ledger.Origin) ledger.Registration
	Decide(r *ledger.Registration, res *ledger.Result) (ledger.Verdict, string)
}

// PlaceExplained is the record at a place: words first, coordinates second.
type PlaceExplained struct {
	_ struct{} `additionalProperties:"true"`

	Words        []string      `json:"words" nullable:"false" doc:"for people; the verdict and why, then what the rules of now say"`
	Status       string        `json:"status,omitempty" enum:"NEW,SEEN,DRIFT,INVALID" doc:"as recorded; none where nothing is"`
	Reason       string        `json:"reason,omitempty" doc:"closed code"`
	Today        *Judgement    `json:"today,omitempty" doc:"by the rules of now; none where the bytes are not there"`
	Place        string        `json:"place" doc:"as it was asked"`
	Origin       *Origin       `json:"origin,omitempty" doc:"the raw record"`
	Copy         *Copy         `json:"copy,omitempty" doc:"the output record, where that was named"`
	Registration *Registration `json:"registration,omitempty" doc:"what it registered"`
	Sighting     *SightingItem `json:"sighting,omitempty" doc:"what was kept of it"`
}

// Judgement is what the rules of now make of a record.
type Judgement struct {
	_ struct{} `additionalProperties:"true"`

	Status        string          `json:"status" enum:"NEW,SEEN,DRIFT,INVALID"`
	Reason        string          `json:"reason,omitempty" doc:"closed code"`
	Differs       bool            `json:"differs" doc:"from what is recorded"`
	Scope         string          `json:"scope" doc:"of the record; ?:? where it cannot be read"`
	LedgerScope   string          `json:"ledgerScope,omitempty"`
	Key           string          `json:"key,omitempty"`
	PayloadSHA256 string          `json:"payloadSha256"`
	Tried         []explain.Tried `json:"tried,omitempty" nullable:"false" doc:"every extractor of the flow"`
}

// Copy is a record of an output.
type Copy struct {
	_ struct{} `additionalProperties:"true"`

	Place   string `json:"place"`
	Status  string `json:"status" doc:"dedup-status"`
	Payload string `json:"payload,omitempty" enum:"omitted,reference" doc:"why its value is not the payload"`
}

// inquiry is one question about a place, and what was found.
type inquiry struct {
	explain.Placed
	client *Client
	span   ledger.Span
	asked  ledger.Place
	raw    *places.Record // nil: not read
	copy   *Copy
	output *topics.Output // of the copy
	reg    *ledger.Registration
}

func (q *inquiry) nothing() *Problem {
	if !q.client.AllTenants() {
		return newProblem(CodeNotFound, nothingThere)
	}
	text := q.asked.Text + ": the ledger has nothing of it"
	if q.Unread != "" {
		text += ", and the record was not read: " + q.Unread
	}
	if q.Unfinished {
		text += "; it was not looked for to the end of the dates: narrow since and until"
	}
	return newProblem(CodeNotFound, text+".")
}

func (s *server) explainPlace(ctx context.Context, in *explainInput) (*explainOutput, error) {
	q := &inquiry{client: clientOf(ctx)}
	var problem *Problem
	if q.span, problem = in.span(); problem != nil {
		return nil, problem
	}
	if q.asked, problem = placeIn(in.Place, "query.place"); problem != nil {
		return nil, problem
	}
	if problem = s.find(ctx, q); problem != nil {
		return nil, problem
	}
	out := &explainOutput{Explanation{Items: []Explained{}, Complete: true}}
	if problem = s.tellKey(ctx, q, &out.Body); problem != nil {
		return nil, problem
	}
	out.Body.Place = s.tellPlace(q)
	return out, nil
}

// find finds the record and what is recorded of it.
func (s *server) find(ctx context.Context, q *inquiry) *Problem {
	if q.asked.Topic == "" {
		q.Unread = "a call has none"
		return s.findRecorded(ctx, q, q.asked, nil)
	}
	rec, err := s.read(ctx, topics.Place{Topic: q.asked.Topic, Partition: q.asked.Partition, Offset: q.asked.Offset})
	switch {
	case err == nil && rec.Kind != topics.KindRaw:
		return s.findByCopy(ctx, q, rec)
	case err == nil:
		return s.findByRaw(ctx, q, rec)
	}
	if q.Unread = goneWords(err); q.Unread == "" || s.topicKind(q.asked.Topic) > topics.KindRaw {
		return s.unread(ctx, q.client, err)
	}
	return s.findRecorded(ctx, q, q.asked, nil)
}

// goneWords are why a raw record cannot be read any more, although the ledger may know
// of it; "" where it may be read another time, or never was there.
func goneWords(err error) string {
	var absent *places.AbsentError
	switch {
	case errors.Is(err, errNoKafka):
		return "kafka.brokers is not set"
	case !errors.As(err, &absent):
		return ""
	}
	switch absent.Why {
	case places.Gone, places.NoTopic, places.NoPartition, places.NotOurs:
		return absent.Words()
	case places.NotYet, places.Open, places.Marker, places.Aborted, places.Hole:
	}
	return ""
}

// findByRaw runs the flow's chain again, and asks what is recorded.
func (s *server) findByRaw(ctx context.Context, q *inquiry, rec *places.Record) *Problem {
	reg := s.cfg.Judge.Registration(rec.Record, rec.Origin())
	if scope, _ := topics.ParseScope(reg.Account); !maySee(q.client, scope) {
		return newProblem(CodeNotFound, nothingThere)
	}
	q.raw, q.reg = rec, &reg
	q.Origin, q.Topic = reg.Origin, rec.Topic
	place := ledger.Place{Topic: rec.TopicID.String(), Partition: rec.Partition, Offset: rec.Offset}
	if len(reg.Keys) == 0 && q.span == (ledger.Span{}) && !rec.Timestamp.IsZero() {
		// Where it was a key's once, and no rule finds that any more.
		q.span = ledger.Span{Since: rec.Timestamp.Add(-time.Hour), Until: rec.Timestamp.Add(7 * 24 * time.Hour)}
	}
	return s.findRecorded(ctx, q, place, reg.Keys)
}

// findByCopy goes on with the raw record that a copy names, or where that is gone with
// what the copy's headers tell.
func (s *server) findByCopy(ctx context.Context, q *inquiry, rec *places.Record) *Problem {
	out, err := topics.ReadOutput(rec.Record)
	switch {
	case err != nil && !q.client.AllTenants(), err == nil && !maySee(q.client, out.Scope):
		return newProblem(CodeNotFound, nothingThere)
	case err != nil:
		return newProblem(CodeNotFound, q.asked.Text+": "+err.Error()+".")
	}
	why, _ := topics.Last(rec.Headers, topics.HeaderPayload)
	status, _ := topics.Last(rec.Headers, topics.HeaderStatus)
	q.output = &out
	q.copy = &Copy{Place: q.asked.Text, Status: string(status), Payload: string(why)}
	q.Copy, q.Without = q.asked.Text, string(why)
	raw, err := s.read(ctx, out.Origin)
	switch {
	case err == nil && isOf(raw, &out):
		return s.findByRaw(ctx, q, raw)
	case err == nil:
		q.Unread = "another record is at " + out.Origin.String() + ": the topic was made again"
	default:
		if q.Unread = goneWords(err); q.Unread == "" {
			return s.unread(ctx, q.client, err)
		}
	}
	return s.findByHeaders(ctx, q, rec)
}

// isOf reports whether a raw record is the one that a copy was made of. A topic that was
// made again has others at the same places.
func isOf(raw *places.Record, out *topics.Output) bool {
	return raw.Kind == topics.KindRaw && sha256.Sum256(raw.Value) == out.PayloadSHA256
}

func (s *server) findByHeaders(ctx context.Context, q *inquiry, rec *places.Record) *Problem {
	out := q.output
	var keys []ledger.Key
	if out.Key != "" && out.Scope.Tenant != "" {
		scope := out.Scope.String()
		if asked, code := s.cfg.Rules.Ask(out.Scope, out.Key); code == "" {
			scope = asked.Key.Scope
		}
		keys = []ledger.Key{{Scope: scope, Key: out.Key}}
	}
	place := ledger.Place{Topic: out.Origin.Topic, Partition: out.Origin.Partition, Offset: out.Origin.Offset}
	q.Origin = ledger.Origin{Gate: ledger.GateKafka, Partition: place.Partition, Offset: place.Offset}
	if id, err := uuid.Parse(place.Topic); err == nil {
		q.Origin.Topic = ledger.TopicID(id)
	}
	q.Topic = place.Topic
	if out.Verdict == ledger.Invalid && out.Key == "" && !out.Reference {
		again := *rec.Record
		again.Topic, again.Partition, again.Offset, again.Headers = place.Topic, place.Partition, place.Offset, foreignHeaders(rec.Headers)
		reg := s.cfg.Judge.Registration(&again, q.Origin)
		q.reg, q.raw = &reg, &places.Record{Record: &again, Kind: topics.KindRaw}
	}
	return s.findRecorded(ctx, q, place, keys)
}

func foreignHeaders(all []kgo.RecordHeader) (foreign []kgo.RecordHeader) {
	for _, h := range all {
		if !topics.Ours(h.Key) {
			foreign = append(foreign, h)
		}
	}
	return foreign
}

// findRecorded asks the ledger. Of several topics that had a name, one after the other,
// the record itself, or its copy's payload, tells which.
func (s *server) findRecorded(ctx context.Context, q *inquiry, place ledger.Place, keys []ledger.Key) *Problem {
	at, err := s.cfg.Ask.At(ctx, &ledger.AtQuery{Tenants: q.client, Place: place, Keys: keys, Span: q.span})
	if err != nil {
		return s.askProblem(ctx, err)
	}
	q.Searched, q.Unfinished = at.Searched, at.Unfinished
	for i := range at.Sightings {
		if x := &at.Sightings[i]; q.is(&x.Origin, &x.PayloadSHA256) {
			q.Sighting = x
		}
	}
	for i := range at.Rows {
		if r := &at.Rows[i]; q.is(&r.Origin, &r.PayloadSHA256) && q.Sighting == nil && (q.Row == nil || r.AliasOf == "") {
			q.Row = r
		}
	}
	switch {
	case q.Sighting != nil:
		q.Origin, q.Topic = q.Sighting.Origin, q.Sighting.Topic
	case q.Row != nil:
		q.Origin, q.Topic = q.Row.Origin, q.Row.Topic
	case q.raw == nil && q.output == nil:
		return q.nothing()
	}
	return nil
}

func (q *inquiry) is(o *ledger.Origin, sum *[32]byte) bool {
	switch {
	case q.raw != nil && q.raw.TopicID != (ledger.TopicID{}):
		return *o == q.raw.Origin()
	case q.output != nil:
		return *sum == q.output.PayloadSHA256
	}
	return true
}
