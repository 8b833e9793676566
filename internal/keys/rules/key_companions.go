package rules

import (
	"bytes"
	"slices"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/container"
	"dedupledger/ledger"
)

// takeCompanions applies key version 7 to what came with the document m.Enclosed, also if the rules
// of version 5 have found that.
func (c *content) takeCompanions(m *msgkey.Message) {
	if c.opened.Companions == nil || m.Enclosed == nil || !bytes.Equal(m.Enclosed.Value, c.opened.Document.Value) {
		return
	}
	m.Enclosed.Supplements = c.opened.Document.Supplements
	c.companions = c.opened.Companions
}

// addDocumentHash hashes a numbered document so that the ledger can tell it from what came with it.
// The key of its second form becomes an alias.
func (f *Flow) addDocumentHash(keyed *ledger.Keyed, m *msgkey.Message, c *content) {
	with := c.companions
	if with == nil {
		f.addHash(keyed, m, "", c)
		return
	}

	record, document := *m, *m.Enclosed
	document.Supplements = with.Own
	record.Enclosed = &document
	f.addHash(keyed, &record, "", c)

	bare := docalias.Package{Document: docalias.Word(keyed.CanonicalSHA256[:])}
	whole := bare
	whole.Attachments = docalias.Word(with.Attachments)
	whole.Accounts = docalias.Word(with.Accounts)
	if form := f.addSecondForm(keyed, with); form != bare.Document {
		whole.SecondForm = form
	}

	// The other modes hash the whole record.
	if whole != bare && docalias.PresetHash(keyed.HashMode) == msgkey.HashDocument {
		keyed.CanonicalSHA256 = whole.Hash()
	}
}

// addSecondForm adds the key of an invoice's PDF, and returns its docalias.Package.SecondForm.
func (f *Flow) addSecondForm(keyed *ledger.Keyed, with *container.Companions) uint64 {
	pdf := with.SecondForm
	if pdf == nil {
		return 0
	}

	c := f.identify(pdf, &msgkey.Found{}, "")
	f.identifyType(pdf, &msgkey.Found{}, "", &c)
	if alias := f.with.Version.Shorten(c.Key); c.Key != "" && alias != keyed.Key.Key {
		keyed.Aliases = append(keyed.Aliases, alias)
	}

	_, sum, ok := f.canonical(pdf, &c)
	if !ok {
		sum = msgkey.PayloadSHA256(slices.Concat(pdf.Value, pdf.Supplements))
	}
	return docalias.Word(sum[:])
}
