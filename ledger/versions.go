package ledger

import (
	"fmt"
	"strings"

	"github.com/google/uuid"

	"dedupledger/internal/core/docalias"
)

// SharedNamespace follows the tenant in the ledger scope where its channels keep their numbered
// documents, under preset: hub. Either ingress may write to it.
const SharedNamespace = "_documents"

// SharedScope returns that ledger scope for the tenant of a scope.
func SharedScope(scope string) string { return Tenant(scope) + ":" + SharedNamespace }

// ObservedNamespace takes the place of SharedNamespace for the channels in observe mode.
const ObservedNamespace = "_observed"

// ObservedScope returns that ledger scope for the tenant of a scope.
func ObservedScope(scope string) string { return Tenant(scope) + ":" + ObservedNamespace }

// IsShared reports whether a ledger scope is a SharedScope or an ObservedScope.
func IsShared(scope string) bool {
	return strings.HasSuffix(scope, ":"+SharedNamespace) || strings.HasSuffix(scope, ":"+ObservedNamespace)
}

// Document describes a record whose primary key is its document's number, as under preset: hub.
// Any other record has at most Number, File, Name, Accounts, Sender, Feed and State.
type Document struct {
	Kind     string // what it does to the document, such as "change"
	Envelope string // the key of the transmission, or ""; it is stored for searches
	Number   string // of an EDIFACT change whose key has the number that it refers to, or those that an INVALID record shows; also for searches
	File     string // of a part: the first 16 hex digits of its file's SHA-256; also for searches
	Observed string // the tenant's channels in observe mode, separated by spaces; it is not stored
	Name     string // the file name and Message-ID of this copy, as fields of a key; for people and searches
	Accounts string // of an imported document: a hash of its bank accounts, which no verdict reads

	Sender string // who sent a record whose key names no partner, as a field of a key
	Feed   string // the ID that a file without a number shares with those of its sender, name and beginning
	State  bool   // its type says that the file reports a state; it is not stored

	Package bool // its aliases that are keys of files belong to its PDFs; see Registration.Encloses

	Date string // as 2026-12-28, if its key has that year

	// These say where else to look if the document has no row; see neighbors.go. They are not stored.
	OtherYear string // its key in the year before or after, if that is within ReprintDays of Date
	Issued    string // its date, if it has a built-in window: a row that has ended since then counts too
	Peers     string // patterns of its tenant's flows, as "-test +*"; the first that matches decides. "" means none
}

// NamesEnvelope reports whether a key names a transmission, as dedup_envelope does. A
// corrected document comes with a new one.
func NamesEnvelope(key string) bool {
	switch scheme, _, _ := strings.Cut(key, ":"); scheme {
	case "as2", "as4", "body", "edifact", "oftp2", "sbdh", "x12":
		return true
	}
	return false
}

// NamesDocument reports whether two payloads with this key are versions of one document. A
// control number does not show that, because senders reset their counters.
func NamesDocument(key string) bool {
	switch scheme, _, _ := strings.Cut(key, ":"); scheme {
	case "", "file", "hl7", "tradacoms", "vda":
		return false
	}
	return !NamesEnvelope(key)
}

// HasNumber reports whether a key holds the number of a business document, as dedup_numbered does.
func HasNumber(key string) bool {
	switch scheme, _, _ := strings.Cut(key, ":"); scheme {
	case "document", "ubl", "cii", "inv", "fatturapa", "ksef":
		return true
	}
	return false
}

// IsDocumentKey reports whether a key is the number of one document, whatever its version and envelope.
func IsDocumentKey(key string) bool {
	if kind, isUBL := strings.CutPrefix(key, "ubl:"); isUBL && kind != "" && kind[0] >= 'A' && kind[0] <= 'Z' {
		return (strings.HasPrefix(kind, "DebitNote/") || strings.HasPrefix(kind, "FreightInvoice/")) && !strings.Contains(kind, "/sha256:")
	}
	return HasNumber(key) && !docalias.IsBatch(key)
}

// WithoutIssuer returns the alias that a document has if it omits its seller or buyer, and any
// other key as it is. The two aliases match each other, while those of two issuers do not.
func WithoutIssuer(key string) string { return docalias.WithoutIssuer(key) }

// FirstID returns the dedup-id of the first version of the row's document. If that was imported
// or came through the API, it returns an ID that only the later versions share.
func (e *Entry) FirstID() uuid.UUID {
	switch {
	case e.RepeatedID != uuid.Nil:
		return e.RepeatedID
	case e.Origin.Ingress == IngressKafka:
		return e.Origin.ID()
	case e.FactID != uuid.Nil:
		return e.FactID
	}
	return uuid.NewSHA1(uuid.NameSpaceURL, fmt.Appendf(nil, "dedup-ledger:row:%s %s %d", e.Scope, e.Key, e.FirstSeenAt.UnixMicro()))
}
