package container

import (
	"bytes"

	"dedupledger/internal/payload/split"
	"dedupledger/topics/msgkey"
)

// Batch reads the EDI messages of a value, also inside containers and signatures.
func Batch(value []byte) *split.Batch {
	content, _ := Content(value, nil)
	return split.Read(content, true)
}

// Content returns what a file that may be a batch holds inside its containers and signatures, or
// else the file. The code is that of a container which is damaged, past a limit or cannot be split.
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
	return joinAttachments(value, header)
}

// joinAttachments makes a mailbox file of a MIME entity with several EDI messages. It refuses one
// that holds anything else too, which no part would carry.
func joinAttachments(value []byte, header split.Lookup) ([]byte, msgkey.Code) {
	all, onlyEDI := (&msgkey.Message{Value: value, Header: header}).Attachments()
	if len(all) == 1 && len(all[0]) == len(value) {
		return value, ""
	}
	messages, b := 0, newBudget(value)
	for i := range all {
		if cmsType(all[i]) != nil {
			all[i] = openP7M(all[i], b).Content
		}
		n := split.Read(all[i], true).Messages
		messages, onlyEDI = messages+n, onlyEDI && n > 0
	}
	if messages < 2 {
		return value, ""
	}
	if joined := bytes.Join(all, nil); onlyEDI && split.Read(joined, true).Messages == messages { // their encodings may differ
		return joined, ""
	}
	return value, split.CodeAttachments
}
