package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/ledger"
)

type batchInput struct {
	Attempt string `header:"Idempotency-Key" doc:"default attempt for the items; later items with the same key get the suffix #2, #3, …"`
	RawBody []byte `contentType:"application/json"`
}

// maxBatchAttempt leaves room for the #N suffix.
const maxBatchAttempt = maxAttempt - 10

func (s *server) batchRoute() {
	handle(s, &huma.Operation{
		OperationID: "checkAndRegisterBatch", Method: http.MethodPost, Path: "/v1/check-and-register/batch",
		Summary:     "Check and register many messages",
		Description: "An invalid item does not affect the others. Items with the same key are decided in order. Items with the same scope, key and attempt are one delivery and get the same verdict.",
	}, auth.RoleRegister, s.batch, http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnsupportedMediaType, http.StatusUnprocessableEntity)
	documentBody[client.BatchRequest](s, "/v1/check-and-register/batch")
}

func (s *server) batch(ctx context.Context, in *batchInput) (*output[client.BatchResponse], error) {
	c := clientOf(ctx)
	in.Attempt = unquoteAttempt(in.Attempt)
	o := readEnvelope(in.RawBody, "body")
	if o.members != nil {
		o.allowOnly("items")
	}
	if err := printable(in.Attempt, maxBatchAttempt); in.Attempt != "" && err != nil {
		o.addHeaderError(err.Error(), in.Attempt)
	}
	if p := o.problem(); p != nil {
		return nil, p
	}
	items, p := s.batchItems(c, o, "items")
	if p != nil {
		return nil, p
	}
	b := newBatch(len(items), in.Attempt)
	read := func(i int) {
		*o = object{at: "body.items[" + strconv.Itoa(i) + "]", members: o.members} // reuses the map
		o.readMembers(items[i])
		o.checkUnicode(items[i])
		b.add(s, c, i, o.item(), o)
	}
	tenant := "" // the first item's, if that is valid
	if len(items) > 0 {
		if read(0); len(b.requests) > 0 {
			tenant = b.requests[0].scope.Tenant
		}
	}
	endTurn, p := s.awaitBatchTurn(ctx, tenant, in.RawBody)
	if p != nil {
		return nil, p
	}
	defer endTurn()
	for i := 1; i < len(items); i++ {
		read(i)
	}
	// Batches that wait for a locked scope must not use up the turns of the tenant's other scopes.
	if slices.ContainsFunc(b.requests, func(q request) bool { return s.cfg.Running(q.call.Keys[0].Scope) >= longestTurn }) {
		endTurn()
	}
	for i, outcome := range s.call(ctx, b.requests) {
		for _, index := range b.indexes[i] {
			b.outcomes[index] = outcome
		}
	}
	return &output[client.BatchResponse]{Body: client.BatchResponse{Results: b.outcomes}}, nil
}

// batchItems reads a list within the batch limit and charges it to the rate limit.
func (s *server) batchItems(c *auth.Client, o *object, member string) ([]json.RawMessage, *Problem) {
	items, n := o.list(member, s.cfg.BatchLimit)
	if p := o.problem(); p != nil {
		return nil, p
	}
	if n > s.cfg.BatchLimit {
		return nil, newProblem(client.CodeTooLarge, fmt.Sprintf("%d items; at most %d", n, s.cfg.BatchLimit))
	}
	if p := s.limits.take(c, len(items)-1); p != nil { // admit already charged one
		return nil, p
	}
	return items, nil
}

// batch collects the valid items' requests and maps their results back to the items.
type batch struct {
	attempt   string // from Idempotency-Key, or ""
	outcomes  []client.BatchResult
	requests  []request
	indexes   [][]int            // item indexes per request
	byAttempt map[keyAttempt]int // request index per key and attempt
	suffixes  map[ledger.Key]int // last #N suffix per key
}

type keyAttempt struct {
	key     ledger.Key
	attempt string
}

func newBatch(items int, attempt string) *batch {
	return &batch{
		attempt: attempt, outcomes: make([]client.BatchResult, items),
		requests: make([]request, 0, items), indexes: make([][]int, 0, items),
		byAttempt: map[keyAttempt]int{}, suffixes: map[ledger.Key]int{},
	}
}

func (b *batch) add(s *server, c *auth.Client, i int, it item, o *object) {
	own := it.attempt != ""
	if !own {
		it.attempt = b.attempt
	}
	q, problem := s.buildRequest(c, it, o)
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
		q.call.Origin.Attempt = b.nextAttempt(key)
	}
	if at, twice := b.byAttempt[keyAttempt{key, q.call.Origin.Attempt}]; twice && b.requests[at].call.PayloadSHA256 == it.sha256 {
		b.indexes[at] = append(b.indexes[at], i)
		return
	}
	b.byAttempt[keyAttempt{key, q.call.Origin.Attempt}] = len(b.requests)
	b.put(i, q)
}

func (b *batch) put(i int, q request) {
	b.requests, b.indexes = append(b.requests, q), append(b.indexes, []int{i})
}

// nextAttempt derives a distinct attempt from the header for each item of a key. It counts per
// key, not per position, so a retried batch may be reordered.
func (b *batch) nextAttempt(key ledger.Key) string {
	for {
		b.suffixes[key]++
		attempt := b.attempt
		if n := b.suffixes[key]; n > 1 {
			attempt += "#" + strconv.Itoa(n)
		}
		if _, taken := b.byAttempt[keyAttempt{key, attempt}]; !taken {
			return attempt
		}
	}
}
