package try

import (
	"fmt"

	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/split"
)

// unsplit counts the sampled records that hold several documents.
type unsplit struct{ records, messages int }

func (u *unsplit) add(reader container.Reader, value []byte) {
	if n := reader.Batch(value).Messages; n > 1 {
		u.records, u.messages = u.records+1, u.messages+n
	}
}

func (u *unsplit) warn(r *Report) {
	if u.records > 0 {
		r.Warnings = append(r.Warnings, fmt.Sprintf("batches among the sampled records: %d, with %d messages. %s", u.records, u.messages, split.Advice))
	}
}
