package msgkey

import (
	"bufio"
	"cmp"
	"crypto/sha256"
	"fmt"
	"hash"
	"strings"
)

// Names of payload-hash modes.
const (
	HashRaw         = "raw"          // the value's bytes alone
	HashEDI         = "edi"          // EDIFACT and X12 without line ends and service characters
	HashC14N        = "c14n"         // XML as Exclusive XML Canonicalization 1.0 writes it
	HashMIMEParts   = "mime-parts"   // the decoded parts, in order
	HashMIMEPayload = "mime-payload" // those but the SOAP part, unpacked
	HashJCS         = "jcs"          // JSON as RFC 8785 writes it
	HashBody        = "body"         // the documents without their envelopes, each in its canonical form
)

// Mode is a canonical form that ignores differences a resend may introduce. The raw
// hash is always stored too. The zero Mode is raw.
type Mode struct {
	name              string
	version           int
	ignored           ignored
	compact, timeless bool   // see Identified
	bare              bool   // see Identity.Type
	masks             bool   // see HashDocument
	stored            string // what String returns, made once
	// write writes the form of a payload; false if it cannot be read. Raw has no form, and
	// body hashes its own.
	write func(Mode, *bufio.Writer, *Message) bool
}

func modes() [7]Mode {
	return [...]Mode{
		{name: HashRaw},
		{name: HashEDI, version: 1, write: cleaned(ediForm)},
		{name: HashC14N, version: 1, write: Mode.xmlForm},
		{name: HashMIMEParts, version: 1, write: cleaned(partsForm)},
		{name: HashMIMEPayload, version: 1, write: cleaned(payloadForm)},
		{name: HashJCS, version: 1, write: Mode.jsonForm},
		{name: HashBody, version: 1},
	}
}

// cleaned adapts a form that has no options.
func cleaned(form func(*bufio.Writer, *Message, payload) bool) func(Mode, *bufio.Writer, *Message) bool {
	return func(_ Mode, w *bufio.Writer, m *Message) bool { return form(w, m, clean(m.Value)) }
}

// ModeNames lists the modes.
func ModeNames() []string {
	all := modes()
	names := make([]string, 0, len(all))
	for _, m := range all {
		names = append(names, m.name)
	}
	return names
}

// UnknownModeError refuses the name of a mode that this version does not have.
type UnknownModeError struct{ Name string }

func (e *UnknownModeError) Error() string {
	return fmt.Sprintf("unknown payload-hash mode %q; available are %s", e.Name, strings.Join(ModeNames(), " "))
}

// NewMode finds a mode by its name. The error is an *UnknownModeError.
func NewMode(name string) (Mode, error) {
	for _, m := range modes() {
		if m.name == name {
			return m.named(), nil
		}
	}
	return Mode{}, &UnknownModeError{Name: name}
}

// For returns the mode in the form that a key version uses. From version 3, jcs is jcs/2:
// earlier releases stored jcs/1 hashes of rounded numbers, which another amount can equal.
func (m Mode) For(v Version) Mode {
	if m.masks = v >= Version5; m.name != HashJCS {
		return m
	}
	if m.version = 1; v >= Version3 {
		m.version = 2
	}
	return m.named()
}

// named sets the stored name. Its column has 40 characters, so a digest stands for the paths.
func (m Mode) named() Mode {
	if m.version == 0 {
		return m
	}
	m.stored = fmt.Sprintf("%s/%d", m.name, m.version)
	if len(m.ignored) > 0 {
		sum := sha256.Sum256(fmt.Appendf(nil, "%q", m.ignored))
		m.stored += fmt.Sprintf("-%x", sum[:8])
	}
	return m
}

// String is the mode as it is stored beside its hash, with its version: edi/1.
// Any change of a hash needs a new version, or resends of stored messages would look
// changed; internal/keys/rules has the frozen hashes. Raw has no version. Ignored paths add a digest:
// body/1-0123456789abcdef.
func (m Mode) String() string { return cmp.Or(m.stored, HashRaw) }

// Canonical returns the SHA-256 of the canonical form. ok is false in raw mode and for
// payloads that the mode cannot parse; those records have only a raw hash.
func (m Mode) Canonical(msg *Message) (sum [sha256.Size]byte, ok bool) {
	switch {
	case m.name == HashBody:
		sum, ok = m.bodySum(msg)
	case m.write != nil:
		sum, ok = sumOf(msg.kept, len(msg.Value), func(w *bufio.Writer) bool { return m.write(m, w, msg) })
	}
	if !ok {
		return [sha256.Size]byte{}, false
	}
	return msg.withSupplements(sum), true
}

// formHasher is SHA-256 behind a buffer.
type formHasher struct {
	hash hash.Hash
	w    *bufio.Writer
}

const formBuffer = 8 << 10

func newFormHasher(size int) *formHasher {
	h := sha256.New()
	return &formHasher{h, bufio.NewWriterSize(h, size)}
}

// sumOf hashes a form in pieces: it may be larger than its payload of size bytes. kept may be nil.
func sumOf(kept *buffers, size int, form func(*bufio.Writer) bool) (sum [sha256.Size]byte, ok bool) {
	var h *formHasher
	if kept == nil {
		h = newFormHasher(min(size+64, formBuffer))
	} else {
		h = kept.hasher
		h.hash.Reset()
		h.w.Reset(h.hash)
	}
	if !form(h.w) || h.w.Flush() != nil {
		return sum, false
	}
	return [sha256.Size]byte(h.hash.Sum(h.w.AvailableBuffer())), true
}

// PayloadSHA256 is the raw payload hash: SHA-256 of the record value as it is.
// A null value has the hash of the empty string.
func PayloadSHA256(value []byte) [sha256.Size]byte { return sha256.Sum256(value) }
