package processor

import (
	"bytes"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// maxAttempt is the longest "client/attempt" that an API registration can have.
const maxAttempt = 200 + 1 + 200

// attemptOf returns the dedup-attempt header ("client/attempt"), which names the
// API registration that the record takes over. It returns "" if the header is
// absent or malformed.
func attemptOf(in topics.Input, headers []kgo.RecordHeader) string {
	value, ok := in.Header(headers, topics.HeaderAttempt)
	if !ok || len(value) > maxAttempt || bytes.IndexByte(value, '/') < 1 || bytes.IndexByte(value, 0) >= 0 || !utf8.Valid(value) {
		return ""
	}
	return string(value)
}

// beforeTakeover returns how many registrations fit in one statement. It cuts
// before a takeover that follows another record with the same key, because a
// statement closes taken-over rows before judging any record:
//
//	an API client registers key k
//	a duplicate of k and the client's own record arrive in one batch
//	in one statement the duplicate would be NEW and the client's record SEEN
func beforeTakeover(regs []ledger.Registration) int {
	takes := false
	for i := range regs {
		takes = takes || regs[i].Attempt != ""
	}
	if !takes {
		return len(regs)
	}
	met := make(map[[2]string]bool, len(regs))
	for i := range regs {
		r := &regs[i]
		for _, key := range r.Keys {
			if r.Attempt != "" && met[[2]string{key.Scope, key.Key}] {
				return i
			}
		}
		for _, key := range r.Keys {
			met[[2]string{key.Scope, key.Key}] = true
		}
	}
	return len(regs)
}
