package rules

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/edi"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/xmlspan"
	"dedupledger/ledger"
)

// keyedFormats have an extractor of their name.
var keyedFormats = append(msgkey.DocumentFormats(), msgkey.IDoc, msgkey.Tradacoms, msgkey.VDA, msgkey.HL7)

// FormatNames lists the values of ledger.Facts.Format.
func FormatNames() []string {
	return slices.Concat(keyedFormats, []string{"xml", "json", "pdf", "image", "text", "binary"})
}

var keyLayouts = msgkey.Layouts()

// factsOf says what a record is, from what the key's pass has read. It looks only at a file's start.
func factsOf(m *msgkey.Message, found *msgkey.Found, c *content) ledger.Facts {
	file, place := c.mainFile(m)
	facts := ledger.Facts{Wrappers: place.Wrappers, Member: place.Path}
	if len(file) == 0 {
		return facts
	}

	own := cmp.Or(c.own.FullKey(), c.idoc, found.FullKey())
	facts.Format = cmp.Or(c.own.Extractor, found.Extractor)
	if c.idoc != "" {
		facts.Format = msgkey.IDoc
	}
	if !slices.Contains(keyedFormats, facts.Format) {
		facts.Format = formatOf(file)
		own = ""
	}

	key := cmp.Or(c.Key, own)
	scheme, _, _ := strings.Cut(key, ":")
	layout := keyLayouts[scheme]
	facts.Partner = keyField(key, layout.Sender)
	if ledger.HasNumber(key) {
		facts.Number = cmp.Or(c.Number, firstPart(keyField(key, layout.Number)))
	}
	facts.Type = typeOf(facts.Format, own, file, c)
	return facts
}

// mainFile returns the file that a record stands for, inside all wrappers. If there are several, it
// returns only the outermost wrapper.
func (c *content) mainFile(m *msgkey.Message) ([]byte, container.Place) {
	if main := c.opened.Main(); main != nil {
		return main.Content, main.Place
	}
	if len(c.opened.Items) > 0 {
		wrappers := c.opened.Items[0].Wrappers
		return nil, container.Place{Wrappers: wrappers[:min(len(wrappers), 1)]}
	}

	file := cmp.Or(m.Enclosed, m).Value
	place := c.place
	if c.own.Extractor == msgkey.UBL || c.own.Extractor == msgkey.CII { // they are read inside their envelope
		if root, _ := xmlspan.Root(file); root.Is("StandardBusinessDocument") {
			place.Wrappers = append(slices.Clip(place.Wrappers), "sbdh")
		}
	}
	return file, place
}

// fileStart is how much of a file tells its format and its message type.
const fileStart = 1 << 10

// formatOf names the format of a file that no extractor has read.
func formatOf(file []byte) string {
	start := file[:min(len(file), fileStart)]
	isUTF16 := bytes.HasPrefix(start, []byte("\xFF\xFE")) || bytes.HasPrefix(start, []byte("\xFE\xFF"))

	switch format := msgkey.Sniff(start); {
	case format == msgkey.Empty:
		return ""
	case format == msgkey.FormatXML, format == msgkey.FormatJSON:
		return string(format)
	case container.IsPDF(start):
		return "pdf"
	case container.IsImage(start):
		return "image"
	case bytes.IndexByte(start, 0) >= 0 && !isUTF16:
		return "binary"
	}
	return "text"
}

// typeOf names a document's type. own is the key that its format gives it, or "".
func typeOf(format, own string, file []byte, c *content) string {
	const typeField = 3 // of a document's key, and of the keys of IDoc and HL7

	switch format {
	case msgkey.EDIFACT, msgkey.X12:
		if c.Kind == docalias.Original { // a change has the key of what it changes
			return firstPart(keyField(c.Key, typeField))
		}
		return messageType(file)
	case msgkey.CXML:
		return firstPart(keyField(c.Key, typeField))
	case msgkey.UBL, msgkey.CII:
		return xmlType(keyField(own, 1))
	case msgkey.FatturaPA, msgkey.KSeF, msgkey.VDA:
		return firstPart(keyField(own, 1))
	case msgkey.IDoc, msgkey.HL7:
		return cmp.Or(c.Type, firstPart(keyField(own, typeField)))
	}
	return cmp.Or(c.Type, c.unnumbered.name)
}

// xmlType spells out the kind in a key of UBL or CII.
func xmlType(kind string) string {
	switch {
	case kind == "cn":
		return "CreditNote"
	case kind == "dn":
		return "DebitNote"
	case kind == "inv", kind < "A": // or a type code with a series of its own
		return "Invoice"
	}
	return kind
}

// messageType returns that of an interchange's first message.
func messageType(file []byte) string {
	for segment := range edi.Segments(string(file[:min(len(file), fileStart)])) {
		switch segment.Element(0) {
		case "UNH":
			return docalias.Field(segment.Element(2))
		case "ST":
			return docalias.Field(segment.Element(1))
		}
	}
	return ""
}

// keyField returns the nth field of a key, counted from 1, or "".
func keyField(key string, n int) (field string) {
	_, rest, _ := strings.Cut(key, ":")
	for ; n > 0; n-- {
		field, rest, _ = strings.Cut(rest, "/")
	}
	return field
}

func firstPart(field string) string {
	part, _, _ := strings.Cut(field, ":")
	return part
}
