package diff

import (
	"crypto/sha256"
	"encoding/base32"
	"fmt"
	"strings"

	"dedupledger/client"
)

// This file checks the accounts of a document whose payload is not stored, such as an imported one.

// accountsVersion starts a stored hash. Raise it when other fields count as accounts. Older hashes
// then give "unchecked", and no false alarm.
const accountsVersion = "1"

// accountsHash holds short hashes of what a comparison would look at. Each is "" if the document
// has nothing of that sort.
type accountsHash struct {
	kind   string // only documents of one kind share fields
	fields string // those that say where money goes, with their places
	ibans  string // for a copy of another kind
	files  string // PDF pages and embedded files, which may show another account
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
// returns "" if the document's accounts cannot be read.
func (d *Document) AccountsHash() string {
	t := d.accountsTree()
	if t == nil {
		return ""
	}
	return d.hashAccounts(t).String()
}

// CheckAccounts returns the Bank of a comparison with an original of which only the AccountsHash is known.
func (d *Document) CheckAccounts(stored string) string {
	before, known := parseAccountsHash(stored)
	if !known {
		return client.BankUnchecked
	}
	t := d.accountsTree()
	if t == nil {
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
	t := parse(d.inner)
	if t == nil {
		t = lineTree(format(d.inner))
	}
	if t.full() || !t.showsAccounts(d.inner) {
		return nil
	}
	return t
}

func (d *Document) hashAccounts(t *tree) accountsHash {
	var found accountFields
	found.collect(step{node: &t.root})
	if d.pdf != (supplements{}) {
		found.files = append(found.files, d.pdf.pages, d.pdf.attachments)
	}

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
		a.path = append(a.path, child.name)
		a.collect(s.below(step{node: child}))
		a.path = a.path[:len(a.path)-1]
	}
}

// mayHoldAccount spares most values the slow search: an account in a text has letters and digits.
func mayHoldAccount(text string) bool {
	var letters, digits int
	for _, c := range []byte(text) {
		if isLetter(c) {
			letters++
		} else if isDigit(c) {
			digits++
		}
	}
	return letters >= 2 && digits >= 2
}
