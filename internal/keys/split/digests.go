package split

import (
	"bytes"
	"crypto/sha256"
	"iter"

	"dedupledger/internal/core/msgkey"
)

// Documents yields the part of each complete message, also of a refused interchange, up to
// MaxBytes. They are for comparing files, never for delivery.
func (b *Batch) Documents() iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for i, size := 0, 0; i < len(b.documents) && size <= MaxBytes; i++ {
			part := b.build(&b.documents[i])
			if size += len(part); !yield(part) {
				return
			}
		}
	}
}

// Shares reports whether two files have a message in common, whatever their envelopes.
func (b *Batch) Shares(other *Batch) bool {
	own := map[[sha256.Size]byte]bool{}
	for sum := range b.digests {
		own[sum] = true
	}
	for sum := range other.digests {
		if own[sum] {
			return true
		}
	}
	return false
}

// digests yields two for each message. The body hash ignores separators and a mark as duplicate,
// but not a repaired envelope. The hash of the bytes between header and trailer does the reverse.
func (b *Batch) digests(yield func([sha256.Size]byte) bool) {
	body, _ := msgkey.NewMode(msgkey.HashBody) // a valid name
	for part := range b.Documents() {
		if sum, ok := body.Canonical(&msgkey.Message{Value: part}); ok && !yield(sum) {
			return
		}
	}
	more := true
	for _, text := range append([][]byte{b.text}, b.members...) {
		start := 0
		msgkey.WalkEnvelopes(text, true, func(s msgkey.ServiceSegment) bool {
			between := text[start:s.Start]
			start = s.End
			more = more && (s.After == 0 || yield(sha256.Sum256(bytes.TrimSpace(between))))
			return more
		})
	}
}
