package container

import (
	"bytes"
	"cmp"
	"crypto/sha256"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/split"
)

// This file has the rules of key version 5. Later ones apply them first, so that the parts, keys
// and hashes that they give stay the same.

// content returns what a file that may be a batch holds inside its containers and signatures, or
// else the file. The code is that of a container which is damaged, past a limit or cannot be split.
func (r Reader) content(value []byte, header split.Lookup) ([]byte, msgkey.Code) {
	for m, depth := (&msgkey.Message{Value: value, Header: header}), 0; m != nil && depth < 2; m, depth = m.Unwrap(), depth+1 {
		if hasPrefix(withoutLead(m.Value), "%PDF-") { // slow to open, and never a batch
			break
		}
		if o := r.unpack(m); o.Refused && !hasPrefix(withoutLead(o.Content), "%PDF-") {
			return value, o.Code
		}
		value = m.Value
	}
	return joinAttachments(value, header)
}

// joinAttachments makes a mailbox file of a MIME entity with several EDI messages. It refuses one
// that holds anything else too, which no part would carry.
func joinAttachments(value []byte, header split.Lookup) ([]byte, msgkey.Code) {
	all, onlyEDI := attachments(&msgkey.Message{Value: value, Header: header})
	messages := 0
	for i := range all {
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

// attachments returns the parts of a MIME entity, and nil for any other value. It opens each that is a .p7m.
func attachments(m *msgkey.Message) (all [][]byte, complete bool) {
	if all, complete = m.Attachments(); len(all) == 1 && len(all[0]) == len(m.Value) {
		return nil, false
	}
	b := newBudget(m.Value)
	for i, part := range all {
		if cmsType(part) != nil || isEncodedP7M(withoutLead(part)) {
			if o := openWithin(part, b); o.Code == "" && o.Attachments == nil && o.Pages == nil {
				signed := &msgkey.Message{Value: o.Content}
				all[i] = cmp.Or(signed.Unwrap(), signed).Value
			}
		}
	}
	return all, complete
}

// Attached returns the only part of a MIME entity that formats recognizes, with the others as its
// supplements, or nil. An AS4 message has none, because it keeps the key of its envelope.
func Attached(formats msgkey.Chain, m *msgkey.Message) (document *msgkey.Message) {
	if format := msgkey.Sniff(m.Value); format != msgkey.FormatMIME && format != msgkey.Unknown {
		return nil
	}
	all, complete := attachments(m)
	var others []byte
	for _, part := range all {
		inner := &msgkey.Message{Value: part, Header: m.Header, Container: m.Value}
		var code msgkey.Code
		if !hasInvoiceRoot(part) {
			_, code = formats.Extract(inner)
		}

		switch {
		case !complete, bytes.Contains(part, []byte("/ebxml-msg/")):
			return nil
		case code == msgkey.KeyNotFound, code != "" && msgkey.Sniff(part) == msgkey.FormatXML && !inner.HasDocumentRoot():
			sum := sha256.Sum256(part)
			others = append(others, sum[:]...)
		case document != nil:
			return nil
		default:
			document = inner
		}
	}
	if document != nil {
		document.Supplements = others
	}
	return document
}
