package docalias

// BarePrefix starts an alias of a declared change that came with a mail's text or with attachments.
// dedup_rewrapped reads it.
const BarePrefix = BodyPrefix + "bare/"

// Bare returns that alias for the hash that the change has without them.
func Bare(hash [32]byte) string {
	const hex = "0123456789abcdef" // encoding/hex would draw os into this leaf package
	text := []byte(BarePrefix)
	for _, c := range hash {
		text = append(text, hex[c>>4], hex[c&0xF])
	}
	return string(text)
}
