package evidence

import (
	"cmp"
	"slices"
	"strings"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/review"
	"dedupledger/ledger"
	"dedupledger/topics/msgkey"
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
		return []string{documentType, "Customer", "Supplier", transmission}
	case msgkey.OFTP2:
		return []string{sender, recipient, "File name"}
	case msgkey.SFTP:
		return []string{sender, "File name"}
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
	p.Facts = keyFacts(s.Key)
	value := func(name string) string {
		if i := slices.IndexFunc(p.Facts, func(f fact) bool { return f.Name == name }); i >= 0 {
			return p.Facts[i].Value
		}
		return ""
	}
	addNew := func(facts []fact) {
		for _, f := range facts {
			if value(f.Name) == "" {
				p.Facts = append(p.Facts, f)
			}
		}
	}
	for _, alias := range s.Trail.Aliases {
		addNew(keyFacts(alias))
	}
	why := "the identifier and the content name none in a known form"
	if len(p.Copies) > 0 {
		c := p.Copies[max(0, slices.IndexFunc(p.Copies, func(c *arrival) bool { return c.event.Row != nil }))]
		if c.event.Row != nil {
			addNew(keyFacts(c.event.Row.Envelope))
		}
		document, missing := c.Version.content(s)
		addNew(contentFacts(document))
		if x := c.event.Sighting; x != nil && x.Sender != "" {
			addNew([]fact{{sender, review.Decoded(x.Sender)}})
		}
		why = cmp.Or(missing, why)
		p.Facts = append(p.Facts, fact{"Tenant", strings.Trim(ledger.Tenant(s.Scope), "?")}, fact{"Channel", strings.Join(slices.Compact(slices.Sorted(slices.Values(p.flows))), ", ")})
	}
	var unknown []string
	if value(sender)+value(issuer)+value(seller)+value("Supplier") == "" {
		unknown = append(unknown, "the sender")
	}
	if value(recipient)+value(buyer)+value("Customer") == "" {
		unknown = append(unknown, "the recipient")
	}
	if value(documentNumber) == "" {
		unknown = append(unknown, "the document number")
	}
	if len(unknown) > 0 {
		p.Unknown = append(p.Unknown, "Not known: "+strings.Join(unknown, ", ")+". Reason: "+why+".")
	}
	// The document comes before its parties.
	rank := func(f fact) int { return slices.Index([]string{documentDate, documentNumber, documentType}, f.Name) }
	slices.SortStableFunc(p.Facts, func(a, b fact) int { return rank(b) - rank(a) })
	p.Facts = slices.DeleteFunc(append(p.Facts, fact{"Identifier", s.Key}), func(f fact) bool { return f.Value == "" })
	switch {
	case value(documentNumber) != "":
		p.Title = cmp.Or(value(documentType), "Document") + " " + value(documentNumber)
	case value(transmission) != "":
		p.Title = "Transmission " + value(transmission)
	default:
		p.Title = "Message " + cmp.Or(value(messageID), value("File name"), review.Decoded(review.Document(s.Key)), "without an identifier")
	}
}
