package msgkey

import (
	"hash"
	"slices"
	"strings"

	"dedupledger/internal/core/docalias"
)

// typedDocument is a document as key version 4 reads it. The embedded fields hold the alias
// that version 3 gave its original.
type typedDocument struct {
	businessDocument

	class    documentClass
	series   string // tells documents of one type and number apart, as a credit note from an invoice
	release  string // of a blanket order
	body     string // the hash of a document of classOnce
	declared bool   // it calls itself a change, replacement or cancellation
	unpaid   bool   // it is a remittance of zero

	effect     string // its docalias kind
	issuerRank int    // 1 + the index of the issuer's role
}

// offerIssuer keeps the party with the best role.
func (d *typedDocument) offerIssuer(roles []string, role string, id func() string) {
	rank := 1 + slices.Index(roles, role)
	if rank == 0 || d.issuer != "" && rank >= d.issuerRank {
		return
	}
	if party := id(); !isPlaceholder(SellerID, []byte(party)) {
		d.issuer, d.issuerRank = party, rank
	}
}

// identity returns the fields of the alias. A document with versions has no year, because a
// change has a date of its own.
func (d *typedDocument) identity(c *contents) businessDocument {
	id := businessDocument{kind: d.kind, subtype: d.series, number: d.number, version: d.release, function: d.function, group: d.group}
	switch d.class { //nolint:exhaustive // a state has no alias
	case classMoney:
		id.year = d.year
	case classVersions:
		id.function = docalias.AnyVersion
	case classOnce:
		if id.version = d.body; d.number != "" && strings.Trim(d.number, "0") == "" {
			id.number = "zero" // a constant like any other
		}
		return id
	}
	if c.alone || d.issuer != c.sender && d.issuer != d.from {
		id.issuer = d.issuer
	}
	return id
}

// contents is what key version 4 has read of the documents in one payload.
type contents struct {
	sender        string // of the interchange
	parties, test string // the alias's encoded start and end

	all        documents
	first      businessDocument
	undeclared bool

	alone bool // the document will be its own key, which names any issuer
	last  typedDocument

	v5      bool      // it is alone, from key version 5
	created []byte    // as in Identity
	claims  hash.Hash // of an 837 without its number

	data      []byte
	unstamped []byte // data up to copied, without what a resend of classOnce may change
	copied    int
}

// add reports whether the document has a usable number.
func (c *contents) add(d *typedDocument) bool {
	if len(c.all) == 0 && d.class != classOnce {
		c.first = d.businessDocument
		c.first.issuer = ""
	}
	c.undeclared = c.undeclared || !d.declared || d.class == classMoney
	c.last = *d
	id := d.identity(c)
	return c.all.add(&id)
}

// replace puts a neutral form in place of the first n bytes of rest, which is a tail of c.data.
func (c *contents) replace(rest []byte, n int, neutral []byte) {
	start := len(c.data) - len(rest)
	c.unstamped = append(append(c.unstamped, c.data[c.copied:start]...), neutral...)
	c.copied = start + n
}

func (c *contents) key(all documents) string {
	return c.parties + all.fields(MaxKey-len(c.parties)-len(c.test)) + c.test
}

func (c *contents) found(numbered bool) (Found, Code, bool) {
	switch {
	case !numbered:
		return Found{}, DocumentMissingNumber, true
	case len(c.all) == 0:
		return Found{}, DocumentReportsState, true
	}
	f := newFound(c.key(c.all))
	f.suffix, f.contents = len(c.test), c
	return f, "", true
}

// Declared reports whether the alias document was found in a document that calls itself a change,
// replacement or cancellation, and whose class lets that pass.
func (f Found) Declared() bool { return f.contents != nil && !f.contents.undeclared }

// Unstamped returns the payload of the alias document without the purpose codes and creation
// times that its documents' class ignores, or nil if it ignores none.
func (f Found) Unstamped() []byte {
	if c := f.contents; c != nil && c.unstamped != nil {
		return slices.Concat(c.unstamped, c.data[c.copied:])
	}
	return nil
}

// FormerAlias returns the alias that key version 3 gave the original of the document, or "".
func (f Found) FormerAlias() string {
	c := f.contents
	if c == nil || c.data == nil {
		return ""
	}
	var former documents
	if len(c.all) == 1 && former.add(&c.first) {
		return Version3.Shorten(c.key(former))
	}
	with := &settings{Version: Version3, Lenient: true, alias: true}
	old, _, _ := fromDocument(nil, with.prepare(c.data), with)
	return Version3.Shorten(old.full)
}

// invoiceSeries maps the type codes (UNTDID 1001) that share their numbers to one, so that a
// corrected invoice meets its original.
func invoiceSeries(code string, with *settings) string {
	v := invoice{kind: kindInvoice, with: with}
	v.setType([]byte(code))
	switch {
	case v.selfBilled:
		return code
	case v.kind == kindInvoice:
		return "380"
	case v.kind == kindCreditNote:
		return "381"
	}
	return code
}
