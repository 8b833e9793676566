package api

import (
	"context"
	"fmt"
	"net/http"
	"strconv"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/api/auth"
	"dedupledger/ledger"
)

type batchInput struct {
	Attempt string `header:"Idempotency-Key" doc:"attempt of the items that have none; of several such items of one key each but the first has #2, #3, … behind it"`
	RawBody []byte `contentType:"application/json"`
}

// maxBatchAttempt leaves room for the number behind it.
const maxBatchAttempt = maxAttempt - 10

type batchOutput struct{ Body client.BatchResponse }

func (s *server) batchRoute() {
	handle(s, &huma.Operation{
		OperationID: "checkAndRegisterBatch", Method: http.MethodPost, Path: "/v1/check-and-register/batch",
		Summary:     "The same for many messages",
		Description: "An item's fault does not touch the others. Several items of one key get their verdicts in order; two of one scope, key and attempt are one delivery, registered once and answered alike.",
	}, auth.RoleRegister, s.batch, http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnsupportedMediaType, http.StatusUnprocessableEntity)
	documentBody[client.BatchRequest](s, "/v1/check-and-register/batch")
}

func (s *server) batch(ctx context.Context, in *batchInput) (*batchOutput, error) {
	c := clientOf(ctx)
	o := readEnvelope(in.RawBody, "body")
	if o.members != nil {
		o.known("items")
	}
	if err := printable(in.Attempt, maxBatchAttempt); in.Attempt != "" && err != nil {
		o.headerFault(err.Error(), in.Attempt)
	}
	if p := o.problem(); p != nil {
		return nil, p
	}
	items, n := o.list("items", s.cfg.BatchLimit)
	if p := o.problem(); p != nil {
		return nil, p
	}
	if n > s.cfg.BatchLimit {
		return nil, newProblem(client.CodeTooLarge, fmt.Sprintf("%d items; at most %d", n, s.cfg.BatchLimit))
	}
	if p := s.limits.take(c, len(items)-1); p != nil { // one was taken when the request came in
		return nil, p
	}
	b := newBatch(len(items), in.Attempt)
	for i, raw := range items {
		it, o := readItem(raw, "body.items["+strconv.Itoa(i)+"]")
		b.add(s, c, i, it, o)
	}
	for i, outcome := range s.call(ctx, b.questions) {
		for _, index := range b.places[i] {
			b.outcomes[index] = outcome
		}
	}
	return &batchOutput{Body: client.BatchResponse{Results: b.outcomes}}, nil
}

// batch collects the questions of the items that may be asked, and where their
// answers go.
type batch struct {
	attempt   string // of the header, or ""
	outcomes  []client.BatchResult
	questions []question
	places    [][]int                       // of each question the items it answers
	asked     map[ledger.Key]map[string]int // attempts that were named -> question
	copies    map[ledger.Key]int            // attempts that were numbered
}

func newBatch(items int, attempt string) *batch {
	return &batch{
		attempt: attempt, outcomes: make([]client.BatchResult, items),
		asked: map[ledger.Key]map[string]int{}, copies: map[ledger.Key]int{},
	}
}

func (b *batch) add(s *server, c *auth.Client, i int, it item, o *object) {
	own := it.attempt != ""
	if !own {
		it.attempt = b.attempt
	}
	q, problem := s.ask(c, it, o)
	if problem != nil {
		b.outcomes[i].Problem = problem
		return
	}
	if !q.call.Named {
		b.put(i, q)
		return
	}
	key := q.call.Keys[0]
	key.Window = 0
	if !own {
		q.call.Origin.Attempt = b.numbered(key)
	}
	if at, twice := b.asked[key][q.call.Origin.Attempt]; twice {
		b.places[at] = append(b.places[at], i)
		return
	}
	b.remember(key, q.call.Origin.Attempt)
	b.put(i, q)
}

func (b *batch) put(i int, q question) {
	b.questions, b.places = append(b.questions, q), append(b.places, []int{i})
}

func (b *batch) remember(key ledger.Key, attempt string) {
	if b.asked[key] == nil {
		b.asked[key] = map[string]int{}
	}
	b.asked[key][attempt] = len(b.questions)
}

// numbered makes the header's attempt one of each item: two items of one key are two
// deliveries, unless the items themselves say otherwise. It goes by the key and not by
// the place, so that a repeated batch may have its items in another order.
func (b *batch) numbered(key ledger.Key) string {
	for {
		b.copies[key]++
		attempt := b.attempt
		if n := b.copies[key]; n > 1 {
			attempt += "#" + strconv.Itoa(n)
		}
		if _, taken := b.asked[key][attempt]; !taken {
			return attempt
		}
	}
}
