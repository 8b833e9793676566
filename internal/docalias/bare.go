package docalias

import "encoding/hex"

// BarePrefix starts an alias of a declared change that came with a mail's text or with attachments.
// dedup_rewrapped_1 reads it.
const BarePrefix = BodyPrefix + "bare/"

// Bare returns that alias for the hash that the change has without them.
func Bare(hash [32]byte) string { return BarePrefix + hex.EncodeToString(hash[:]) }
