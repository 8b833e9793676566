package decode

import (
	"encoding/hex"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// namedSender returns the producer's dedup-sender as ledger.Document.Sender, unless the record's key names a partner.
func namedSender(input topics.Input, rec *kgo.Record, key string) string {
	name, _ := input.Header(rec.Headers, topics.HeaderSender)
	if len(name) == 0 || namesPartner(key) {
		return ""
	}
	return docalias.SenderField(name)
}

var keyLayouts = msgkey.Layouts()

func namesPartner(key string) bool {
	scheme, fields, _ := strings.Cut(key, ":")
	return keyLayouts[scheme].Sender > 0 && strings.IndexByte(fields, '/') > 0
}

// withAttachments puts the names of a mail's attachments before ledger.Document.Name, unless it has them.
func withAttachments(attachments, name string) string {
	if attachments == "" || strings.HasPrefix(name+"/", attachments+"/") {
		return name
	}
	return strings.TrimSuffix(attachments+"/"+name, "/")
}

// addAnswers adds what an empty file becomes under either answer for its feed. The registration decides about
// an equal file instead, because that depends on the records before it.
func (c *candidates) addAnswers(it *topics.Decoded) {
	delivered := candidate{item: it, reg: *it.Registration, observe: it.IfAnswered.Observe}
	applyKeyed(&delivered.reg, it.IfAnswered, c.current.input, it.Record)
	delivered.reg.Keys = []ledger.Key{it.IfAnswered.Key}
	delivered.reg.TakeCopyKey(delivered.reg.CopyKey())

	held := candidate{item: it, reg: *it.Registration, observe: it.Observe}
	held.reg.Reason = ledger.ReasonFeedRepeats

	c.addLookup(delivered, delivered.lookup(ledger.ByDeliverAnswer), byAnswer)
	c.addLookup(held, delivered.lookup(ledger.ByHoldAnswer), byAnswer)
}

// fileOf returns ledger.Document.File.
func fileOf(rec *kgo.Record) string {
	var head [8]byte
	if sum, _ := topics.Last(rec.Headers, "split-sha256"); len(sum) == 64 {
		if _, err := hex.Decode(head[:], sum[:16]); err == nil {
			return string(sum[:16])
		}
	}
	return ""
}
