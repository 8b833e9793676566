package evidence

import (
	"cmp"
	"slices"
	"strings"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/core/review"
	"dedupledger/ledger"
)

// Names of facts. The first four may also come from the content.
const (
	documentNumber = "Document number"
	documentDate   = "Document date"
	seller         = "Seller"
	buyer          = "Buyer"
	documentType   = "Document type"
	issuer         = "Issuer"
	sender         = "Sender"
	recipient      = "Recipient"
	transmission   = "Transmission number"
	messageID      = "Message ID"
	customer       = "Customer"
	supplier       = "Supplier"
	fileName       = "File name"
)

// keyFields names the leading fields of each scheme's keys.
func keyFields(scheme string) []string {
	switch scheme {
	case msgkey.EDIFACT, msgkey.X12, msgkey.Tradacoms:
		return []string{sender, recipient, transmission}
	case msgkey.UBL, msgkey.CII, "inv", msgkey.FatturaPA, msgkey.KSeF:
		return []string{documentType, issuer, documentNumber, documentDate}
	case msgkey.Document, msgkey.IDoc:
		return []string{sender, recipient, documentType, documentNumber}
	case msgkey.HL7:
		return []string{sender, recipient, documentType, messageID}
	case msgkey.VDA:
		return []string{documentType, customer, supplier, transmission}
	case msgkey.OFTP2:
		return []string{sender, recipient, fileName}
	case msgkey.SFTP:
		return []string{sender, fileName}
	case msgkey.SBDH, msgkey.AS4, msgkey.AS2, msgkey.REST, msgkey.CE:
		return []string{sender, messageID}
	case msgkey.CXML:
		return []string{messageID, sender, documentNumber}
	case "hdr":
		return []string{messageID}
	}
	return nil
}

// keyFacts reads a key, which outlasts the content.
func keyFacts(key string) (facts []fact) {
	scheme, rest, _ := strings.Cut(key, ":")
	rest, _, shortened := strings.Cut(rest, "~")
	values, names := strings.Split(rest, "/"), keyFields(scheme)
	switch a, isAlias := docalias.Parse(key); {
	case shortened: // the last field is cut
		values = values[:len(values)-1]
	case scheme == msgkey.CXML && len(values) < len(names): // the second field would be the test flag
		values = values[:1]
	case docalias.IsBatch(key):
		values = []string{a.Sender, a.Recipient, "", strings.Join(a.Numbers(), "; ")}
	case isAlias:
		values = append([]string{a.Sender, a.Recipient, strings.Split(a.Type, ":")[0]}, a.Numbers()...)
	}
	for i, value := range values[:min(len(values), len(names))] {
		if names[i] == documentType {
			value = cmp.Or(map[string]string{"inv": "Invoice", "cn": "Credit note", "INVOIC": "Invoice", "810": "Invoice", "ORDERS": "Order", "850": "Order"}[value], value)
		}
		if number, is := strings.CutPrefix(value, "vat:"); is && names[i] == issuer {
			value = "VAT " + number
		}
		if value != "" {
			facts = append(facts, fact{names[i], review.Decoded(value)})
		}
	}
	return facts
}

// describe names the document and its parties, as its first accepted copy does.
func (p *page) describe(s *Source) {
	facts, whyUnknown := p.collectFacts(s)
	if unknown := facts.unknown(); len(unknown) > 0 && !facts.isPlain(s.Key) {
		p.Unknown = append(p.Unknown, "Not known: "+strings.Join(unknown, ", ")+". Reason: "+whyUnknown+".")
	}

	facts = append(facts, fact{"Identifier", s.Key})
	facts = slices.DeleteFunc(facts, func(f fact) bool { return f.Value == "" })
	facts.putDocumentFirst()
	p.Facts = facts
	p.Title = facts.title(s.Key)
}

// collectFacts reads the key, the aliases and the first copy. Where they disagree, the earlier one counts.
func (p *page) collectFacts(s *Source) (facts factList, whyUnknown string) {
	const notNamed = "the identifier and the content name none in a known form"

	facts = keyFacts(s.Key)
	for _, alias := range s.Trail.Aliases {
		facts = facts.withNew(keyFacts(alias)...)
	}
	if len(p.Copies) == 0 {
		return facts, notNamed
	}

	first := p.Copies[0]
	if i := slices.IndexFunc(p.Copies, func(c *arrival) bool { return c.event.Row != nil }); i >= 0 {
		first = p.Copies[i]
		facts = facts.withNew(keyFacts(first.event.Row.Envelope)...)
	}
	document, whyNoContent := first.Version.content(s)
	facts = facts.withNew(contentFacts(document)...)
	if x := first.event.Record; x != nil && x.Sender != "" {
		facts = facts.withNew(fact{sender, review.Decoded(x.Sender)})
	}

	tenant := strings.Trim(ledger.Tenant(s.Scope), "?")
	channels := slices.Compact(slices.Sorted(slices.Values(p.flows)))
	way := "Channel"
	if facts.isPlain(s.Key) {
		way = "Flow"
	}
	facts = append(facts, fact{"Tenant", tenant}, fact{way, strings.Join(channels, ", ")})
	return facts, cmp.Or(whyNoContent, notNamed)
}

// factList is what is known about one document.
type factList []fact

// value returns "" for an unknown fact.
func (l factList) value(name string) string {
	if i := slices.IndexFunc(l, func(f fact) bool { return f.Name == name }); i >= 0 {
		return l[i].Value
	}
	return ""
}

func (l factList) hasAny(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return l.value(name) != "" })
}

// withNew appends the facts that are still unknown.
func (l factList) withNew(facts ...fact) factList {
	for _, f := range facts {
		if !l.hasAny(f.Name) {
			l = append(l, f)
		}
	}
	return l
}

// isPlain reports whether a message has only its producer's ID, and so no parties or number to miss.
func (l factList) isPlain(key string) bool {
	return review.IsProducerID(key) && !l.hasAny(documentNumber, documentType, transmission)
}

// unknown lists what an auditor would miss.
func (l factList) unknown() (missing []string) {
	if !l.hasAny(sender, issuer, seller, supplier) {
		missing = append(missing, "the sender")
	}
	if !l.hasAny(recipient, buyer, customer) {
		missing = append(missing, "the recipient")
	}
	if !l.hasAny(documentNumber) {
		missing = append(missing, "the document number")
	}
	return missing
}

// putDocumentFirst moves its type, number and date before the other facts, which keep their order.
func (l factList) putDocumentFirst() {
	leading := []string{documentType, documentNumber, documentDate}
	place := func(f fact) int {
		if i := slices.Index(leading, f.Name); i >= 0 {
			return i
		}
		return len(leading)
	}
	slices.SortStableFunc(l, func(a, b fact) int { return place(a) - place(b) })
}

func (l factList) title(key string) string {
	switch {
	case l.hasAny(documentNumber):
		return cmp.Or(l.value(documentType), "Document") + " " + l.value(documentNumber)
	case l.hasAny(transmission):
		return "Transmission " + l.value(transmission)
	default:
		return "Message " + cmp.Or(l.value(messageID), l.value(fileName), review.Decoded(review.Document(key)), "without an identifier")
	}
}
