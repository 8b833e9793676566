package ledger

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"dedupledger/internal/core/docalias"
)

// Reason codes of the equal or empty files that the answer for their feed has decided.
const (
	ReasonFeedCounts  = "feed.counts"  // NEW: an equal or empty file that an answer delivers: "Each one counts", or "Deliver each copy of this file"
	ReasonFeedRepeats = "feed.repeats" // SEEN: an equal or empty file that an answer holds: "They are repeats", or "Hold the copies of this file"
)

// IsHeldEmptyFile reports whether the record is an empty file that an answer holds. It has no key.
func (r *Registration) IsHeldEmptyFile() bool {
	return len(r.Keys) == 0 && r.Reason == ReasonFeedRepeats
}

// Encloses reports whether one of a package's keys is that of a PDF in it. The package stores that key if it is
// free, so that the PDF is known when it comes alone. It never matches by it: many packages share the terms of sale.
func (r *Registration) Encloses(key int) bool {
	return r.Document.Package && key > 0 && docalias.IsFile(r.Keys[key].Key)
}

// MatchingKeys returns the keys by which a record is matched. Those that it encloses come last, and are left out.
func (r *Registration) MatchingKeys() []Key {
	n := len(r.Keys)
	for r.Encloses(n - 1) {
		n--
	}
	return r.Keys[:n]
}

// CopyKey returns the key that a file without a number gets if it is delivered although it equals an earlier
// one. Its resends have the same. Any other record has none, and neither has a file that reports a state.
func (r *Registration) CopyKey() string {
	d := &r.Document
	if len(r.Keys) == 0 || d.State || d.Kind != docalias.UnknownFile && d.Kind != docalias.OnceFile {
		return ""
	}

	_, flow, _ := strings.Cut(r.TenantFlow, ":")
	contents := r.Keys[0].Key
	switch {
	case d.Kind == docalias.OnceFile:
		return CopyKeyOf(contents, "", docalias.SenderOn(r.TenantFlow, d.Sender, d.Envelope).ID())
	case d.Envelope != "":
		return CopyKeyOf(contents, flow, d.Envelope)
	case r.Origin.Attempt != "":
		return CopyKeyOf(contents, flow, r.Origin.Client+"/"+r.Origin.Attempt)
	}
	return CopyKeyOf(contents, flow, cmp.Or(r.Attempt, r.Origin.ID().String()))
}

// CopyKeyOf returns the key of one transmission of the contents that have a key.
func CopyKeyOf(contents, flow, transmission string) string {
	sum := sha256.Sum256([]byte(contents + " " + flow + " " + transmission))
	return docalias.FilePrefix + hex.EncodeToString(sum[:])
}

// TakeCopyKey gives a file the key of a delivered copy, in place of that of its contents.
func (r *Registration) TakeCopyKey(key string) {
	own := r.Keys[0]
	own.Key = key
	r.Keys = []Key{own}
	r.Document.Kind = docalias.CopyFile
}
