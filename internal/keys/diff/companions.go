package diff

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"dedupledger/client"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/account"
	"dedupledger/internal/keys/container"
)

// This file compares what a package holds beside its main document.

// companion is a mail's text, an attachment, a further document, or the invoice as Factur-X.
type companion struct {
	kind       container.Kind
	sum        [sha256.Size]byte
	size       int
	text       string // "" if it is binary or too large
	structured bool   // text has fields
	pdf        supplements
}

var companionNames = map[container.Kind]string{
	container.Attachment: "Attachment",
	container.MailText:   "Mail text",
	container.Document:   "Further document",
	container.SecondForm: "Factur-X",
}

// The relevance of an item. XML and JSON may be documents of a declared type.
const (
	aDocument = iota
	aSecondForm
	aStructuredFile
	aTextFile
	aMailText
	aBinaryFile
)

func relevance(it *container.Item) int {
	head := it.Content[:min(len(it.Content), maxHead)]
	switch format := msgkey.Sniff(head); {
	case it.Kind == container.Document:
		return aDocument
	case it.Kind == container.SecondForm:
		return aSecondForm
	case it.Kind == container.Attachment && (format == msgkey.FormatXML || format == msgkey.FormatJSON):
		return aStructuredFile
	case isPDF(head), bytes.IndexByte(head, 0) >= 0:
		return aBinaryFile
	case it.Kind == container.MailText:
		return aMailText
	}
	return aTextFile
}

func isPDF(content []byte) bool { return bytes.HasPrefix(content, []byte("%PDF-")) }

// sortItems puts the main document first. The package's own order is no change, so it does not count.
func sortItems(items []container.Item) {
	slices.SortFunc(items, func(a, b container.Item) int {
		return cmp.Or(cmp.Compare(relevance(&a), relevance(&b)), cmp.Compare(len(b.Content), len(a.Content)), bytes.Compare(a.Content, b.Content))
	})
}

// companionsOf keeps up to maxBytes of text.
func companionsOf(items []container.Item) (all []companion) {
	room := maxBytes
	for i := range items {
		it := &items[i]
		c := companion{kind: it.Kind, sum: sha256.Sum256(it.Content), size: len(it.Content), pdf: supplementsIn(it)}
		if rank := relevance(it); rank != aBinaryFile && len(it.Content) <= maxWrapped {
			if text, why := readable(it.Content); why == "" && len(text) <= room {
				c.text = text
				c.structured = rank <= aStructuredFile
				room -= len(text)
			}
		}
		all = append(all, c)
	}
	return all
}

// String is what the list of changes shows. It is "" for the zero companion.
func (c *companion) String() string {
	switch {
	case c.size == 0:
		return ""
	case c.text == "", c.structured && len(c.text) > maxValue:
		return fmt.Sprintf("%s%d bytes, SHA-256 %x)", embeddedPrefix, c.size, c.sum)
	}
	return strings.Join(strings.Fields(c.text), " ")
}

// without returns the companions that have no equal among others.
func without(all, others []companion) (rest []companion) {
	unmatched := map[companion]int{}
	for _, c := range others {
		unmatched[c]++
	}
	for _, c := range all {
		if unmatched[c]--; unmatched[c] < 0 {
			rest = append(rest, c)
		}
	}
	return rest
}

// standsFor pairs two of a kind. A second form whose account was changed has become a further document.
func (c *companion) standsFor(other companion) bool {
	isDocument := func(kind container.Kind) bool { return kind == container.Document || kind == container.SecondForm }
	return c.kind == other.kind || isDocument(c.kind) && isDocument(other.kind)
}

// accounts reads a mail's text as its hash does, so that a clerk sees the account which has caused the review.
func (c *companion) accounts() []string {
	if c.kind == container.MailText {
		return account.InMail(c.text)
	}
	return accountsIn(c.text)
}

// compareCompanions pairs those that differ by their kind, and adds their changes.
func (r *Result) compareCompanions(original, resent *Document) {
	removed := without(original.companions, resent.companions)
	added := without(resent.companions, original.companions)
	if len(removed)+len(added) == 0 {
		return
	}

	known := original.accountsInTexts()
	for _, after := range added {
		var before companion
		if i := slices.IndexFunc(removed, after.standsFor); i >= 0 {
			before = removed[i]
			removed[i] = removed[0]
			removed = removed[1:]
		}

		if before.structured && after.structured {
			r.compareStructured(&before, &after)
			continue
		}
		if after.kind == container.SecondForm && after.structured {
			r.addAccountsOfSecondForm(original, &after)
		} else {
			r.addNewAccounts(known, &after)
		}
		r.addCompanion(after.kind, &before, &after)
		r.markUnchecked()
	}
	for _, before := range removed {
		r.addCompanion(before.kind, &before, &companion{})
	}

	isAccount := func(c client.FieldChange) bool { return c.BankAccount }
	accounts := slices.DeleteFunc(slices.Clone(r.Changes), func(c client.FieldChange) bool { return !isAccount(c) })
	all := slices.Concat(accounts, slices.DeleteFunc(r.Changes, isAccount))
	r.Changes = all[:min(len(all), maxChanges)]
}

func (r *Result) markUnchecked() {
	const finding = "The mail's text or an attachment differs, and may show another bank account" + downloadBoth
	r.Bank = client.BankUnchecked
	if !strings.Contains(r.finding, finding) {
		r.finding = strings.TrimSpace(r.finding + " " + finding)
	}
}

// add lists changes that were found in a companion.
func (r *Result) add(in container.Kind, changes ...client.FieldChange) {
	for _, change := range changes {
		change.Where = strings.TrimSuffix(companionNames[in]+" › "+change.Where, " › ")
		r.Changes = append(r.Changes, change)
		r.ChangeCount++
	}
}

func (r *Result) addCompanion(kind container.Kind, before, after *companion) {
	change := newChange(kindOf(before.size > 0, after.size > 0), before.String(), after.String())
	change.Name = companionNames[kind]
	r.Changes = append(r.Changes, change)
	r.ChangeCount++
}

func (r *Result) compareStructured(before, after *companion) {
	own := Result{types: r.types}
	own.compareFields(before.text, after.text)
	r.add(after.kind, own.Changes...)
	r.ChangeCount += own.ChangeCount - len(own.Changes)

	r.add(after.kind, before.pdf.changesTo(after.pdf)...)
	if own.Bank == client.BankUnchecked || before.pdf != after.pdf {
		r.markUnchecked()
	}
}

// addAccountsOfSecondForm compares a Factur-X with an original that came in only one form.
func (r *Result) addAccountsOfSecondForm(original *Document, form *companion) {
	own := Result{types: r.types}
	own.compareFields(original.inner, form.text)
	r.add(form.kind, slices.DeleteFunc(own.Changes, func(c client.FieldChange) bool { return !c.BankAccount })...)
}

// addNewAccounts lists the accounts in a text that the original does not name anywhere.
func (r *Result) addNewAccounts(known map[string]bool, c *companion) {
	for _, number := range c.accounts() {
		if !known[number] && !known[strings.TrimPrefix(number, "PL")] { // Polish invoices omit the country
			known[number] = true
			r.add(c.kind, client.FieldChange{Kind: client.FieldAdded, Name: "Account", New: number, BankAccount: true})
		}
	}
}

// accountsInTexts returns the accounts of a document and its companions, as accountsIn spells them.
func (d *Document) accountsInTexts() map[string]bool {
	known := map[string]bool{}
	if t := parseWith(d.inner, d.types); t != nil {
		for value := range (step{node: &t.root}).addAccounts(map[string]bool{}) {
			known[compact(value)] = true
		}
	}

	accounts := accountsIn(d.inner)
	for _, c := range d.companions {
		accounts = append(accounts, c.accounts()...)
	}
	for _, number := range accounts {
		known[number] = true
		if len(number) >= minIBAN { // after the word "account", the digits of an IBAN are found too
			known[number[len("DE"):]] = true
		}
	}
	return known
}
