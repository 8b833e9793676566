package msgkey

import (
	"bufio"
	"crypto/sha256"
	"fmt"
	"io"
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
	name    string
	version int
	// write returns the form of a payload; false if it cannot be read.
	write func(w *bufio.Writer, m *Message, p payload) bool

	ignored ignored
	variant string // the stored name of a mode that ignores paths
}

func modes() [7]Mode {
	return [...]Mode{
		{name: HashRaw},
		{name: HashEDI, version: 1, write: ediForm},
		{name: HashC14N, version: 1, write: xmlForm},
		{name: HashMIMEParts, version: 1, write: partsForm},
		{name: HashMIMEPayload, version: 1, write: payloadForm},
		{name: HashJCS, version: 1, write: jsonForm},
		{name: HashBody, version: 1, write: bodyForm},
	}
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

// LaterModeNames returns nil.
//
// Deprecated: no mode names are reserved.
func LaterModeNames() []string { return nil }

// UnknownModeError refuses the name of a mode that this version does not have.
type UnknownModeError struct{ Name string }

func (e *UnknownModeError) Error() string {
	return fmt.Sprintf("unknown payload-hash mode %q; available are %s", e.Name, strings.Join(ModeNames(), " "))
}

// NewMode finds a mode by its name. The error is an *UnknownModeError.
func NewMode(name string) (Mode, error) {
	for _, m := range modes() {
		if m.name == name {
			return m, nil
		}
	}
	return Mode{}, &UnknownModeError{Name: name}
}

// String is the mode as it is stored beside its hash, with its version: edi/1.
// The form of a version never changes, since hashes of two forms must never be
// compared. Raw has no version.
func (m Mode) String() string {
	if m.write == nil {
		return HashRaw
	}
	if m.variant != "" {
		return m.variant
	}
	return fmt.Sprintf("%s/%d", m.name, m.version)
}

// Canonical returns the SHA-256 of the canonical form. ok is false in raw mode and for
// payloads that the mode cannot parse; those records have only a raw hash.
func (m Mode) Canonical(msg *Message) (sum [sha256.Size]byte, ok bool) {
	if m.write == nil {
		return sum, false
	}
	h := sha256.New()
	if !m.form(h, msg) {
		return sum, false
	}
	return [sha256.Size]byte(h.Sum(nil)), true
}

// form writes what is hashed, in pieces: it may be as large as the payload.
func (m Mode) form(to io.Writer, msg *Message) bool {
	w := bufio.NewWriterSize(to, 8<<10)
	return m.write(w, msg, clean(msg.Value)) && w.Flush() == nil
}

// PayloadSHA256 is the raw payload hash: SHA-256 of the record value as it is.
// A null value has the hash of the empty string.
func PayloadSHA256(value []byte) [sha256.Size]byte { return sha256.Sum256(value) }
