package diff

import (
	"cmp"
	"crypto/sha256"
	"encoding/base32"
	"fmt"
	"strings"

	"dedupledger/client"
	"dedupledger/internal/core/edi"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/doctype"
)

// This file checks the accounts of a document whose payload is not stored, such as an imported one.

// accountsVersion starts a stored hash. Raise it when other fields count as accounts. Older hashes
// then give "unchecked", and no false alarm.
const accountsVersion = "1"

// accountsHash holds short hashes of what a comparison would look at. Each is "" if the document
// has nothing of that sort.
type accountsHash struct {
	kind   string // only documents of one kind share fields; "" from hashWhole
	fields string // those that say where money goes, with their places
	ibans  string // for a copy of another kind
	files  string // PDF pages, attachments and a mail's text, which may show another account
}

func (h accountsHash) String() string {
	return strings.Join([]string{accountsVersion, h.kind, h.fields, h.ibans, h.files}, ".")
}

func parseAccountsHash(text string) (accountsHash, bool) {
	parts := strings.Split(text, ".")
	if len(parts) != 5 || parts[0] != accountsVersion {
		return accountsHash{}, false
	}
	return accountsHash{kind: parts[1], fields: parts[2], ibans: parts[3], files: parts[4]}, true
}

// AccountsHash returns what CheckAccounts needs of an original, in at most 80 characters. It
// returns "" without a payload.
func AccountsHash(payload []byte, types *doctype.Catalog) string {
	if len(payload) == 0 {
		return ""
	}

	types = cmp.Or(types, container.Frozen().Types())
	d := &Document{types: types}
	if shorter, isEDI := withoutLineItems(payload); isEDI {
		d.inner, d.why = readable(shorter)
	} else {
		d = openFrozen(types, payload)
	}

	t := d.accountsTree()
	if t == nil {
		return openFrozen(types, payload).hashWhole().String()
	}
	return d.hashAccounts(t).String()
}

// CheckAccounts returns the Bank of a comparison with an original of which only the AccountsHash is known,
// or nothing. It returns "" if there is nothing to check: the copy is plain JSON, and no account is known of either.
func (d *Document) CheckAccounts(stored string) string {
	if d.frozen != nil {
		return d.frozen.CheckAccounts(stored)
	}

	before, known := parseAccountsHash(stored)
	if known && before.kind == "" && before == d.hashWhole() {
		return client.BankUnchanged
	}
	if before.kind == "" && d.namesNoAccount() {
		return ""
	}
	t := d.accountsTree()
	if t == nil || before.kind == "" {
		return client.BankUnchecked
	}

	after := d.hashAccounts(t)
	if after.fields == "" && t.orderChanges() != nil { // a change leaves out what stays as it is
		after.fields = before.fields
		after.ibans = before.ibans
	}
	switch {
	case after.ibans != before.ibans:
		return client.BankChanged
	case after.kind != before.kind:
		return client.BankUnchecked
	case after.fields != before.fields:
		return client.BankChanged
	case after.files != before.files:
		return client.BankUnchecked
	}
	return client.BankUnchanged
}

// accountsTree returns nil unless the document's fields show all its accounts.
func (d *Document) accountsTree() *tree {
	if d.why != "" {
		return nil
	}
	t := parseWith(d.inner, d.types)
	if t == nil {
		t = lineTree(format(d.inner))
	}
	if t.full() || !t.showsAccounts(d.inner) {
		return nil
	}
	return t
}

// hashWhole is for a file whose accounts cannot be read. Only an equal file is known to have the same ones.
func (d *Document) hashWhole() accountsHash {
	content := d.inner
	if d.why != "" {
		content = string(d.content[:])
	}
	return accountsHash{files: shortHash(26, append(d.otherFiles(), content))}
}

// otherFiles returns digests of the PDF pages, attachments and mail text.
func (d *Document) otherFiles() (files []string) {
	if d.pdf != (supplements{}) {
		files = append(files, d.pdf.pages, d.pdf.attachments)
	}
	for _, c := range d.companions {
		files = append(files, string(c.sum[:]), c.pdf.pages, c.pdf.attachments)
	}
	return files
}

func (d *Document) hashAccounts(t *tree) accountsHash {
	var found accountFields
	found.collect(step{node: &t.root})
	found.files = append(found.files, d.otherFiles()...)

	// Equal fields and files mean "unchanged", so their hashes are long enough not to be forged.
	return accountsHash{
		kind:   shortHash(4, []string{t.kind()}),
		fields: shortHash(26, found.fields),
		ibans:  shortHash(8, accountsOf(&t.root)),
		files:  shortHash(26, found.files),
	}
}

func shortHash(characters int, values []string) string {
	if len(values) == 0 {
		return ""
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%+q", values))
	return strings.ToLower(base32.StdEncoding.EncodeToString(sum[:])[:characters])
}

// accountFields lists a document's accounts in their order, so that two payees cannot swap theirs.
type accountFields struct {
	path          []string
	party         string // the last NAD segment, to which an FII segment belongs
	fields, files []string
}

func (a *accountFields) collect(s step) {
	if s.kind == segment && strings.HasPrefix(s.name, "NAD") {
		a.party = s.name
	}
	switch {
	case s.bank && s.value != "":
		a.fields = append(a.fields, a.party, strings.Join(a.path, "/"), compact(s.value))
	case mayHoldAccount(s.value):
		a.fields = append(a.fields, accountsIn(s.value)...)
	}
	if strings.Contains(s.value, embeddedPrefix) {
		a.files = append(a.files, s.value)
	}

	for _, child := range s.children {
		if child.kind == loop { // it is no field, and withoutLineItems may have removed its start
			a.collect(step{node: child})
			continue
		}
		a.path = append(a.path, child.name)
		a.collect(s.below(step{node: child}))
		a.path = a.path[:len(a.path)-1]
	}
}

// mayHoldAccount spares most values the slow search. An IBAN, or a number that a note calls an
// account, has letters and then digits.
func mayHoldAccount(text string) bool {
	var letters, digits int
	for i := range len(text) {
		if isLetter(text[i]) {
			letters++
		} else if letters >= 2 && isDigit(text[i]) {
			digits++
		}
	}
	return digits >= 2 && len(text) >= len("giro123456")
}

// withoutLineItems removes the segments of a bare interchange that add nothing to its hash. They
// are most of an invoice, and parsing them would take most of an import's time.
func withoutLineItems(payload []byte) (shorter []byte, isEDI bool) {
	if start := string(payload[:min(len(payload), 3)]); start != "ISA" && start != "UNA" && start != "UNB" {
		return nil, false
	}
	const longestHeader = 256
	for header := range edi.Segments(string(payload[:min(len(payload), longestHeader)])) {
		whole := true // the last terminator has no release character before it
		for segment := range strings.SplitAfterSeq(string(payload), header.Terminator) {
			values := strings.TrimSuffix(segment, header.Terminator)
			starts := whole
			whole = values != "" && (isLetter(values[len(values)-1]) || isDigit(values[len(values)-1]))
			if !starts || !whole || !isPlainLineItem(values, header.Separator) {
				shorter = append(shorter, segment...)
			}
		}
		return shorter, true // the first segment has the separators
	}
	return nil, false
}

func isPlainLineItem(segment, separator string) bool {
	tag, elements, _ := strings.Cut(segment, separator)
	switch strings.TrimLeft(tag, "\r\n") {
	case "IT1", "PO1", "PO4", "PID", "SAC", "TXI", "LIN", "PIA", "IMD", "QTY", "PRI", "MOA", "TAX", "DTM":
	default:
		return false
	}
	if len(segment) >= minEmbedded || strings.Contains(segment, "?") {
		return false // an embedded file, or a released separator
	}
	for element := range strings.SplitSeq(elements, separator) {
		if mayHoldAccount(element) {
			return false
		}
	}
	return true
}
