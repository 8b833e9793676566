package ledger

import (
	"fmt"
	"strings"

	"github.com/google/uuid"

	"dedupledger/internal/docalias"
)

// NamesEnvelope reports whether a key names a transmission, as dedup_envelope_1 does. A
// corrected document comes with a new one.
func NamesEnvelope(key string) bool {
	switch scheme, _, _ := strings.Cut(key, ":"); scheme {
	case "as2", "as4", "edifact", "oftp2", "sbdh", "x12":
		return true
	}
	return false
}

// NamesDocument reports whether two payloads with this key are versions of one document. A
// control number does not show that, because senders reset their counters.
func NamesDocument(key string) bool {
	switch scheme, _, _ := strings.Cut(key, ":"); scheme {
	case "", "hl7", "tradacoms", "vda":
		return false
	}
	return !NamesEnvelope(key)
}

// HasNumber reports whether a key holds the number of a business document, as dedup_numbered_1 does.
func HasNumber(key string) bool {
	switch scheme, _, _ := strings.Cut(key, ":"); scheme {
	case "document", "ubl", "cii", "inv", "fatturapa", "ksef":
		return true
	}
	return false
}

// WithoutIssuer returns the alias that a document has if it omits its seller or buyer, and any
// other key as it is. The two aliases match each other, while those of two issuers do not.
func WithoutIssuer(key string) string { return docalias.WithoutIssuer(key) }

// FirstID returns the dedup-id of the first version of the row's document. If that was imported
// or came through the API, it returns an ID that only the later versions share.
func (e *Entry) FirstID() uuid.UUID {
	switch {
	case e.Origin.Gate == IngressKafka:
		return e.Origin.ID()
	case e.FactID != uuid.Nil:
		return e.FactID
	}
	return uuid.NewSHA1(uuid.NameSpaceURL, fmt.Appendf(nil, "dedup-ledger:row:%s %s %d", e.Scope, e.Key, e.FirstSeenAt.UnixMicro()))
}
