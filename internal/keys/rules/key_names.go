package rules

import (
	"slices"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/anyfile"
	"dedupledger/internal/keys/container"
	"dedupledger/ledger"
)

// From key version 10, a document or file gets the keys under which it may come again as aliases. They take
// only the room that its other aliases have left.

// addAlias adds an alias if there is room, and the record lacks that key.
func addAlias(keyed *ledger.Keyed, alias string) {
	if len(keyed.Aliases) < ledger.MaxAliases && alias != keyed.Key.Key && !slices.Contains(keyed.Aliases, alias) {
		keyed.Aliases = append(slices.Clip(keyed.Aliases), alias) // a look-up may share the array
	}
}

// addInvoiceName lets an invoice meet its copy in another format, or between other parties.
func (f *Flow) addInvoiceName(keyed *ledger.Keyed, c *content) {
	if c.invoiceName != "" {
		addAlias(keyed, f.with.Version.Shorten(c.invoiceName))
	}
}

// addFileAliases gives a package the keys of its PDFs, and a text the key that it has with or without its last
// line end. It runs after the look-ups are made, which must not ask for those keys.
func (s *Set) addFileAliases(keyed *ledger.Keyed, read *reading) {
	// On the records' clock, each of a record's keys that has a row makes it a duplicate.
	if s.version < msgkey.Version10 || keyed.Code != "" || keyed.Document.Kind == "" || keyed.RecordClock {
		return
	}

	if len(read.files) > 1 {
		addEnclosedPDFs(keyed, read.items)
	} else if len(read.files) == 1 && docalias.IsFile(keyed.Key.Key) && !container.IsPDF(read.files[0]) {
		addOtherLineEnd(keyed, read.files[0])
	}
}

func addEnclosedPDFs(keyed *ledger.Keyed, items []container.Item) {
	for i := range items {
		it := &items[i]
		if len(keyed.Aliases) == ledger.MaxAliases || it.Kind != container.Attachment || !container.IsPDF(it.Content) {
			continue
		}
		if sum, damage := anyfile.Sum([][]byte{it.Content}); damage == "" {
			keyed.Document.Package = true
			addAlias(keyed, fileKey(sum))
		}
	}
}

func addOtherLineEnd(keyed *ledger.Keyed, file []byte) {
	without, with, isText := anyfile.LineEndSums(file)
	if !isText {
		return
	}

	switch keyed.Key.Key {
	case fileKey(without):
		addAlias(keyed, fileKey(with))
	case fileKey(with):
		addAlias(keyed, fileKey(without))
	}
}
