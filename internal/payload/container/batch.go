package container

import (
	"dedupledger/internal/payload/split"
	"dedupledger/topics/msgkey"
)

// Batch reads the EDI messages of a value, also inside containers and signatures.
func Batch(value []byte) *split.Batch {
	content, _ := Content(value, nil)
	return split.Read(content, true)
}

// Content returns what a file that may be a batch holds inside its containers and signatures, or
// else the file. The code is that of a container which is damaged or past a limit.
func Content(value []byte, header split.Lookup) ([]byte, msgkey.Code) {
	for m, depth := (&msgkey.Message{Value: value, Header: header}), 0; m != nil && depth < 2; m, depth = m.Unwrap(), depth+1 {
		if hasPrefix(withoutLead(m.Value), "%PDF-") { // slow to open, and never a batch
			break
		}
		if o := unpack(m); o.Refused && !hasPrefix(withoutLead(o.Content), "%PDF-") {
			return value, o.Code
		}
		value = m.Value
	}
	return value, ""
}
