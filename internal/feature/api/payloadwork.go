package api

import (
	"bytes"
	"context"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"dedupledger/client"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/feature/api/fair"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/split"
)

// Limits of simultaneous requests. One client gets half of each.
const (
	maxRecordRequests = 8
	maxDownloads      = 2 // each holds its payload for as long as the client reads
)

// payloadWork bounds the memory of requests that read records or unpack their body. The process
// also registers messages, and must not be killed for a diff.
type payloadWork struct {
	requests, downloads *fair.Limiter
	turns               records.Turns
	// unpacking is apart from turns, so that it never waits for Kafka.
	unpacking *fair.Limiter
}

func newPayloadWork() payloadWork {
	return payloadWork{
		requests: fair.NewLimiter(maxRecordRequests), downloads: fair.NewLimiter(maxDownloads),
		turns: make(records.Turns, 1), unpacking: fair.NewLimiter(1),
	}
}

func payloadsBusy() *Problem {
	return newProblem(client.CodeBusy, "Too many requests for payloads are in progress. Nothing was changed. Retry the request.")
}

func waitForSlot(ctx context.Context, slots *fair.Limiter) (release func(), problem *Problem) {
	ctx, cancel := context.WithTimeout(ctx, records.MaxWait)
	defer cancel()
	release, err := slots.Acquire(ctx, clientOf(ctx).Name, "")
	if err != nil {
		return nil, payloadsBusy()
	}
	return release, nil
}

// readsRecords is the middleware of an endpoint that may read Kafka records. The request keeps
// its slot until the response is written; handle ends its turn before that.
func (s *server) readsRecords(slots *fair.Limiter) huma.Middlewares {
	return huma.Middlewares{func(hc huma.Context, next func(huma.Context)) {
		if hc.Operation().OperationID == explainID && hc.Query("place") == "" {
			next(hc) // a key's history comes from the ledger alone
			return
		}
		release, problem := waitForSlot(hc.Context(), slots)
		if problem != nil {
			_, w := humago.Unwrap(hc)
			writeProblem(w, problem)
			return
		}
		defer release()
		next(huma.WithContext(hc, s.work.turns.Join(hc.Context())))
	}}
}

// awaitUnpacking lets one request at a time open a container: 32 KB of gzip can hold 32 MiB.
func (s *server) awaitUnpacking(ctx context.Context, body []byte, header split.Lookup) (release func(), problem *Problem) {
	var contentType []byte
	if header != nil {
		contentType, _ = header(msgkey.HeaderContentType, 0)
	}
	if !container.Is(body) && !bytes.Contains(bytes.ToLower(contentType), []byte("multipart/")) {
		return func() {}, nil
	}
	return waitForSlot(ctx, s.work.unpacking)
}
