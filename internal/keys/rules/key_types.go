package rules

import (
	"slices"
	"strings"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/doctype"
)

// identifyType completes c if a declared or built-in type reads the unwrapped document. found and
// code are the result of the flow's extractors.
func (f *Flow) identifyType(document *msgkey.Message, found *msgkey.Found, code msgkey.Code, c *content) {
	if c.damage == msgkey.IDocMissingNumber && f.with.Version >= msgkey.Version7 { // as key version 5 reads it in MIME
		c.damage = ""
	}
	if f.types == nil || c.own.Key != "" || c.damage != "" || !f.allowsType(found, code) {
		return
	}

	d := f.readType(document.Value, c.idoc)
	if d == nil {
		if f.with.Version >= msgkey.Version7 && len(c.opened.Files) == 1 && c.idoc == "" {
			c.unnumbered.sum = doctype.UnnumberedIDocSum(c.opened.Files[0])
		}
		return
	}

	class := f.classOf(d, found, c.idoc)
	switch {
	case d.Damage != "":
		c.damage = d.Damage
		c.opened.Code = d.Damage // so it is no unknown file either
	case d.Several && class == doctype.Money && !f.with.Lenient:
		c.damage = msgkey.DocumentMultipleDocuments
	case d.Several, d.Lacks != "": // an unknown file
	case d.Type.Numbered() && class != doctype.State:
		f.identifyNumbered(d, class, document, found, c)
	case c.idoc == "": // an IDoc has its control number
		c.unnumbered = unnumberedType{name: d.Type.Name, class: class}
		if len(d.Type.Ignore) > 0 {
			c.unnumbered.sum, _ = d.Sum(nil) // without a hash, all of the file counts
			c.unnumbered.attachments = document.Supplements
		}
	}
}

func (f *Flow) identifyNumbered(d *doctype.Document, class string, document *msgkey.Message, found *msgkey.Found, c *content) {
	if f.with.InvoiceDate == msgkey.InvoiceNoDate {
		d.DropYear()
	}
	c.Identity = d.Identity(class)
	if c.Money {
		c.invoiceName = f.formats.NameOf(d.Invoice())
	}
	if c.Key == "" || c.idoc == "" {
		return
	}

	// The control record becomes the invoice's envelope.
	c.idoc = ""
	c.own = *found
	if found.Extractor != msgkey.IDoc {
		c.own, _ = f.formats.Extract(document) // it has found c.idoc
	}
}

// allowsType reports whether a type may overrule the result of the flow's extractors.
func (f *Flow) allowsType(found *msgkey.Found, code msgkey.Code) bool {
	format, _, _ := strings.Cut(string(code), ".")
	if code == "" {
		format = found.Extractor
	}

	switch format {
	case msgkey.EDIFACT, msgkey.X12, msgkey.HL7, msgkey.Tradacoms, msgkey.VDA, msgkey.Debezium:
		return false
	case msgkey.Header:
		return code == ""
	case msgkey.IDoc:
		needsNoNumber := code == msgkey.IDocMissingNumber && f.with.Version >= msgkey.Version7
		return code == "" || needsNoNumber
	}
	return code == "" || slices.Contains(f.Extractors, msgkey.Auto)
}

// readType returns the document of a type in value, or nil. idoc is the key that value has as an IDoc, if any.
func (f *Flow) readType(value []byte, idoc string) (d *doctype.Document) {
	if idoc != "" {
		d = doctype.ReadIDoc(value, idoc)
	} else {
		d = f.types.Read(value)
	}

	if d != nil && d.Type.Builtin && len(f.with.XMLPaths) > 0 {
		if own, _ := f.chain.Extract(&msgkey.Message{Value: value}); own.Extractor == msgkey.XML {
			return nil
		}
	}
	return d
}

// hasType reports whether a value is a document of a declared or built-in type.
func (f *Flow) hasType(value []byte) bool {
	if f.types == nil {
		return false
	}
	d := f.readType(value, "")
	if d == nil || slices.Contains(f.skippedTypes, d.Type.Name) {
		return false
	}
	return d.Lacks == ""
}

// classOf applies document_classes. A rule names the partner by the document's key, or by the
// transport's if the type has no number.
func (f *Flow) classOf(d *doctype.Document, found *msgkey.Found, idoc string) string {
	if !f.set.movesTypes {
		return d.Type.Class
	}

	key := found.FullKey()
	if d.Type.Numbered() {
		key = d.Key()
	}
	rules := f.choose(f.choose(f.chosen, key, f.keyed), idoc, f.keyed)
	return movedClass(d.Type, f.decision(rules).Classes)
}

func movedClass(t *doctype.Type, moves []string) string {
	for _, move := range moves {
		if name, class, _ := strings.Cut(move, "="); name == t.Name && t.CheckClass(class) == "" {
			return class
		}
	}
	return t.Class
}

// hashOfType returns the flow's hash mode without the paths that a type ignores.
func (f *Flow) hashOfType(name string) msgkey.Mode {
	t := f.types.Named(name)
	if f.hash.String() == hashBody {
		return t.Hash
	}

	mode, err := f.hash.Ignoring(slices.Concat(f.HashIgnore, t.Ignore))
	if err != nil { // a mode such as raw leaves nothing out
		return f.hash
	}
	return mode
}
