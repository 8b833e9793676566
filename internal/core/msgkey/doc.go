// Package msgkey extracts a deduplication key from a message, or returns a reason
// code if it has none. It also computes payload hashes.
//
// By default, under preset: hub, a numbered document is its own key, whatever envelope or batch
// brings it. This is invoice INV-1 of 2026, from ACME to HUB:
//
//	document:ACME:14/HUB:14/INVOIC:380/INV-1/2026/9
//
// That takes two steps. [Chain.Extract] finds the key that the format gives, such as an
// interchange's control number, and [Chain.Identify] then reads the document's [Identity].
// Other formats, and hubs without the preset, need only the first.
//
// An extractor reads the key of one format; Names lists them. A Chain tries several in
// order, and the first key wins.
//
//	chain, err := msgkey.Options{Version: msgkey.Version5}.NewChain(msgkey.Header, msgkey.Auto)
//	found, code := chain.Extract(&msgkey.Message{Value: value, Header: lookup})
//
// Keys are ASCII, at most MaxKey characters, and the encoding is injective:
//
//	key   = scheme ":" field *( "/" field )
//	field = part *( ":" part )        trailing empty parts dropped
//	part  = octets; all but A-Z a-z 0-9 - . _ @ + = , written %XX
//
// A Mode names a canonical form of payloads for the second payload hash: edi,
// c14n, jcs, mime-parts and mime-payload. The preset hashes a document without its
// envelope, as [HashDocument] or [HashIdentity].
//
// The package is pure: no I/O, no clock, no state. Work is linear in the size of the
// value.
//
// A change to the key of any message needs a new Version.
package msgkey
