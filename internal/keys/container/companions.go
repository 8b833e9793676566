package container

import (
	"slices"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/split"
)

// Companions is what counts beside a package's only document, from key version 7. Each field is nil
// if there is nothing of its kind.
type Companions struct {
	Own         []byte          // the Supplements that the document has alone, from its PDF
	SecondForm  *msgkey.Message // as if that PDF had come alone
	Attachments []byte          // a digest of their contents
	Accounts    []byte          // a digest of the bank accounts that only the mail's text names
}

// takeOnlyDocument sets Document and Companions by the rules of key version 7.
func (c *Contents) takeOnlyDocument(document *Item) {
	with := &Companions{Own: document.supplements()}
	forms := [][]byte{document.Content}
	if pdf := document.secondForm; pdf != nil {
		with.SecondForm = pdf.alone()
		forms = append(forms, pdf.Content)
	}

	var attachments [][]byte
	for i := range c.Items {
		if it := &c.Items[i]; it.Kind == Attachment {
			attachments = append(attachments, it.digest())
		}
	}
	sorted := joinSorted(attachments)
	with.Attachments = digestOf(sorted)
	with.Accounts = c.newAccounts(forms)

	c.Companions = with
	c.Document = document.alone()
	c.Document.Supplements = slices.Concat(with.Own, sorted, with.Accounts)
	if pdf := document.secondForm; pdf != nil {
		c.Document.Supplements = append(c.Document.Supplements, pdf.digest()...)
	}
}

// alone returns an item as the extractors and the hash would read it without its package.
func (it *Item) alone() *msgkey.Message {
	var m msgkey.Message
	if it.binary != nil {
		m = *it.binary
	}
	m.Value = firstGiven(it.envelope, it.Content)
	m.Supplements = it.supplements()
	return &m
}

// OnlyDocuments reports whether nothing counts in a package beside its documents and their second forms.
func (r Reader) OnlyDocuments(value []byte, header split.Lookup) bool {
	c := r.Inspect(value, header)
	return c.count(Attachment) == 0 && c.newAccounts(c.Files) == nil
}
