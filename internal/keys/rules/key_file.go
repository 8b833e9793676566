package rules

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/anyfile"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/doctype"
	"dedupledger/internal/keys/feed"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// A file without a number is keyed by a hash of its contents, which all channels share. Its transport
// ID is stored as its envelope, and the ledger tells by that whether an equal file is a resend.

// unnumberedType is the type of a file whose declaration names no number. It only says what equal content means.
type unnumberedType struct {
	name  string
	class string            // state or once
	sum   [sha256.Size]byte // of the content without the ignored paths; zero if the type ignores none

	attachments []byte // a digest of what else its wrapper holds, which sum leaves out
}

// keyFile keys a record without a key of its own. found and code are what the flow's extractors
// gave it. It reports false if those decide.
func (f *Flow) keyFile(m *msgkey.Message, found *msgkey.Found, code msgkey.Code, c *content) (ledger.Keyed, bool) {
	typed := c.unnumbered.name != ""
	sum, damage := contentsOf(c)
	if damage != "" {
		// Under a transport ID the file passes as before. Otherwise its code should name the cause.
		namesCause := anyfile.OnlyUnknown(code) && c.damage == "" && damage != anyfile.HasKey
		isBeside := split.IsBeside(m.Header) && code == "" // its transport ID is only that of its package
		return f.withoutKey(m, damage), namesCause || isBeside
	}

	keyed := f.keyContents(m, found, c, cmp.Or(c.unnumbered.sum, sum))
	switch c.unnumbered.class {
	case doctype.State:
		f.keyByTransfer(&keyed)
	case doctype.Once:
		keyed.Document.Kind = docalias.OnceFile
	}
	if !typed && split.IsBeside(m.Header) && container.IsImage(m.Value) { // a logo comes with every mail
		keyed.Document.Kind = docalias.OnceFile
	}
	if typed {
		f.lookUpUntyped(&keyed, m, found, c)
	}
	return keyed, true
}

// takesUnknownFiles is false for a flow that has its own rule for them.
func (f *Flow) takesUnknownFiles() bool {
	return f.allFormats && f.builtinExtractors && !f.PassesUnkeyed
}

// hasNoOwnKey reports whether a record has at most a transport ID.
func hasNoOwnKey(found *msgkey.Found, code msgkey.Code, c *content) bool {
	switch {
	case c.own.Key != "", c.idoc != "", c.damage == msgkey.DocumentMultipleDocuments:
		return false
	case code != "":
		return !strings.HasPrefix(string(code), msgkey.Header+".") // the sender meant to give one
	}
	return isTransportID(found.Key) && !isSendersID(found)
}

func isTransportID(key string) bool {
	scheme, _, _ := strings.Cut(key, ":")
	return slices.Contains([]string{msgkey.AS2, msgkey.AS4, msgkey.SBDH, msgkey.OFTP2}, scheme)
}

// contentsOf hashes what a record holds inside its wrappers, or says why that is no sound file.
func contentsOf(c *content) ([sha256.Size]byte, msgkey.Code) {
	if c.opened.Code != "" {
		return [sha256.Size]byte{}, c.opened.Code
	}
	return anyfile.Sum(c.opened.Files)
}

// keyContents returns the keys of an unknown file whose contents have the hash sum.
func (f *Flow) keyContents(m *msgkey.Message, found *msgkey.Found, c *content, sum [sha256.Size]byte) ledger.Keyed {
	key := fileKey(sum)
	id := f.preferMailID(f.transportID(m, found), m, c, sum)

	byKey := f.choose(f.chosen, key, f.keyed)
	d := f.decision(f.choose(byKey, id, f.keyed))
	d.Window = max(d.Window, f.decision(byKey).Window) // as in documentWindow
	d.LedgerScope = f.LedgerScopeOf(key)
	d.OnDrift = ledger.DriftReview

	keyed := f.keyedAs(key, &d)
	keyed.Document = ledger.Document{Kind: docalias.UnknownFile, Envelope: id, Observed: f.observed}
	keyed.HashMode = anyfile.HashMode
	keyed.CanonicalSHA256 = sum
	if beside := slices.Concat(c.opened.Supplements, c.unnumbered.attachments); len(beside) > 0 {
		keyed.CanonicalSHA256 = sha256.Sum256(append(sum[:], beside...)) // another mail text is a change
	}
	if len(f.HashIgnore) > 0 { // the paths are no key rule, so they count only under one transport ID
		f.addHash(&keyed, m, "", &content{})
	}
	return keyed
}

// keyByTransfer lets a file that reports a state pass, unless its transport ID is known.
func (f *Flow) keyByTransfer(keyed *ledger.Keyed) {
	if id := keyed.Document.Envelope; id != "" {
		_, flow, _ := strings.Cut(f.scope, ":")
		keyed.Key.Key = ledger.CopyKeyOf(keyed.Key.Key, flow, id)
		return
	}

	d := f.Decide(ledger.Unkeyed + ":")
	*keyed = f.keyedAs("", &d)
	keyed.Code = string(msgkey.KeyNotFound)
	keyed.Unkeyed = true
}

func fileKey(sum [sha256.Size]byte) string { return docalias.FilePrefix + hex.EncodeToString(sum[:]) }

// transferPrefix starts a transport ID from the header dedup-transfer-id.
const transferPrefix = "transfer:"

// preferMailID returns a mail's own transport ID in place of id, from key version 10. A mail that is
// fetched twice becomes two uploads, so its own ID also outranks theirs. That of an upload stays if
// the mail may be cut off, because it leads the whole mail to the row of its half.
func (f *Flow) preferMailID(id string, m *msgkey.Message, c *content, sum [sha256.Size]byte) string {
	isUpload := strings.HasPrefix(id, transferPrefix)
	if f.with.Version < msgkey.Version10 || id != "" && !isUpload || !slices.Contains(c.opened.Wrappers, container.MIME) {
		return id
	}

	content := fmt.Appendf(nil, "%x %x %q", sum, c.opened.Supplements, feed.AttachmentNames(&c.opened))
	own, closed := feed.MailID(m.Value, content)
	if own == "" || isUpload && !closed {
		return id
	}
	return own
}

// transportID returns the ID under which a sender repeats one transmission, or "". A file's name is
// none, because partners use one name every day.
func (f *Flow) transportID(m *msgkey.Message, found *msgkey.Found) string {
	if found.Key != "" {
		return f.partKey(found, m)
	}
	if m.Header == nil {
		return ""
	}
	if id, code := f.transports.Extract(&msgkey.Message{Header: m.Header}); code == "" {
		return f.partKey(&id, m)
	}

	claim, _ := m.Header(topics.HeaderTransferID, 0)
	if len(claim) == 0 {
		return ""
	}
	id := transferPrefix + url.QueryEscape(string(claim))
	if part, _ := split.PositionOf(m.Header); part > 0 {
		id += fmt.Sprintf(":%d:%d", split.Number(m.Header, split.HeaderParent), part)
	}
	return f.with.Version.Shorten(id)
}
