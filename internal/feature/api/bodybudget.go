package api

import (
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"sync"
	"time"

	"dedupledger/client"
)

const (
	// minClientBudget is one client's share of the body budget, unless http.max_body is
	// larger. All clients together get half as much again.
	minClientBudget = 20 << 20
	// smallBody bytes are always admitted: they cost no more than their connection.
	smallBody = 16 << 10
)

// bodyBudget limits the bytes of the request bodies in memory.
type bodyBudget struct {
	perClient int64

	mu    sync.Mutex
	total int64
	held  map[string]int64
}

// add reserves n bytes if they fit. A negative n releases them.
func (b *bodyBudget) add(name string, n int64) bool {
	if n == 0 {
		return true
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.held[name]+n > b.perClient || b.total+n > b.perClient+b.perClient/2 {
		return false
	}
	b.total += n
	if b.held[name] += n; b.held[name] == 0 {
		delete(b.held, name)
	}
	return true
}

func serverBusy() *Problem {
	return newProblem(client.CodeBusy, "Too many large requests are in progress. Nothing was changed. Retry the request.")
}

// reserveBody charges the body to the budget. The caller releases held, even after a problem.
func (s *server) reserveBody(w http.ResponseWriter, r *http.Request, name string) (held int64, problem *Problem) {
	if r.ContentLength >= 0 && r.ContentLength <= smallBody {
		return 0, nil
	}
	_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(bodyTimeout))
	if r.ContentLength < 0 {
		return s.bufferBody(r, name)
	}
	if held = min(r.ContentLength, s.cfg.MaxBody); !s.bodies.add(name, held) {
		return 0, serverBusy()
	}
	return held, nil
}

// bufferBody reads a body of unknown length, charging it block by block.
func (s *server) bufferBody(r *http.Request, name string) (held int64, problem *Problem) {
	var blocks net.Buffers
	for {
		block, err := io.ReadAll(io.LimitReader(r.Body, smallBody))
		blocks = append(blocks, block)
		switch {
		case errors.Is(err, os.ErrDeadlineExceeded):
			return held, newProblem(client.CodeRequestTimeout, "")
		case err != nil:
			return held, newProblem(client.CodeJSONMalformed, "The body is incomplete.")
		case len(block) < smallBody || held+smallBody > s.cfg.MaxBody: // huma rejects the latter
			r.Body = io.NopCloser(&blocks)
			return held, nil
		case !s.bodies.add(name, smallBody):
			return held, serverBusy()
		}
		held += smallBody
	}
}

// discardBody lets a client finish sending, or it would see a reset instead of the response.
func (s *server) discardBody(r *http.Request) {
	if r.Header.Get("Expect") == "" || r.ContentLength < 0 {
		_, _ = io.CopyN(io.Discard, r.Body, s.cfg.MaxBody)
	}
}
