package rules

import (
	"bytes"
	"cmp"
	"slices"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/anyfile"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/decode"
	"dedupledger/internal/keys/doctype"
	"dedupledger/internal/keys/feed"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
)

// addFeed gives a file without a number its sender and its feed. value is the record as it came.
func (f *Flow) addFeed(keyed *ledger.Keyed, value []byte, m *msgkey.Message, c *content) {
	reportsState := c.unnumbered.class == doctype.State
	isEmpty := keyed.Code == string(msgkey.EmptyPayload) && f.takesUnknownFiles() && f.opensPackages()
	keyedByContents := docalias.IsFile(keyed.Key.Key) && keyed.Document.Kind != ""
	isStateWithoutID := keyed.Unkeyed && reportsState
	if !keyedByContents && !isStateWithoutID && !isEmpty {
		return
	}

	d := &keyed.Document
	files := c.opened.Files
	if isEmpty {
		files = nil
		d.Envelope = f.transportID(m, &msgkey.Found{})
	}

	names := [][]byte{feedName(m.Header)}
	d.Sender = feed.Sender(m.Header, d.Envelope)
	if isEmpty || slices.Contains(c.opened.Wrappers, container.MIME) {
		from := feed.MailSender(value)
		d.Sender = cmp.Or(d.Sender, from)
		if attached := feed.AttachmentNames(&c.opened); from != "" || attached != nil {
			names = attached // a fetcher gives each mail's file a name of its own
			d.Name = feed.NameFields(attached)
		}
	}

	d.State = reportsState
	if !slices.ContainsFunc(files, doctype.IsPayment) { // no answer may pay twice, or hold a payment
		d.Feed = feed.ID(f.scope, d.Sender, names, files)
	}
	if isEmpty {
		f.offerEmpty(keyed, m)
	}
}

// feedName leaves out the folder that the split stage has added. A feed's ID must not depend on the key version.
func feedName(header split.Lookup) []byte {
	name := decode.FileName(header)
	if split.IsBeside(header) {
		return name[bytes.LastIndexByte(name, '/')+1:]
	}
	return name
}

// offerEmpty adds the keys that an empty file takes if its feed has an answer. Without one it is a dead letter.
func (f *Flow) offerEmpty(keyed *ledger.Keyed, m *msgkey.Message) {
	answered := f.keyContents(m, &msgkey.Found{}, &content{}, anyfile.EmptySum())
	answered.Document.Sender = keyed.Document.Sender
	answered.Document.Feed = keyed.Document.Feed
	keyed.IfAnswered = &answered
}
