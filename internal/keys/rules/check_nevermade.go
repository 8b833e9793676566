package rules

import (
	"regexp"
	"slices"
	"strings"

	"dedupledger/internal/core/msgkey"
)

// Fields that settings add to a key.
var (
	interchangeDate = regexp.MustCompile(`^(\d{6}|\d{8})?$`)
	invoiceDates    = map[msgkey.InvoiceDate]*regexp.Regexp{
		msgkey.InvoiceDay: regexp.MustCompile(`^\d{4}-`), msgkey.InvoiceYear: regexp.MustCompile(`^\d{4}(:|$)`), msgkey.InvoiceNoDate: regexp.MustCompile(`^$`),
	}
)

// NeverMade says why the flow's extractors cannot make a well-formed key, or returns "".
// A sender can still give such a key explicitly.
func (f *Flow) NeverMade(key string) string {
	scheme, rest, _ := strings.Cut(key, ":")
	fields := strings.Split(rest, "/")
	switch {
	case f.Entry == EntryAPI:
		return "" // callers choose the keys
	case f.ownKeys && (scheme == msgkey.EDIFACT || scheme == msgkey.X12 || scheme == msgkey.SBDH):
		return "under preset: hub an envelope's key holds no invoice, order or other numbered document"
	case scheme == "hdr":
		return unless(f.runs(msgkey.Header) || f.Entry == EntryBoth, "the flow has no extractor header")
	case scheme == msgkey.Headers && f.with.AnyRecordKey && f.runs(msgkey.Header) && len(fields) == 2:
		return "" // a record key and a dedup-key
	}
	extractor := scheme
	if scheme == "inv" {
		extractor = msgkey.UBL
	}
	madeByCII := scheme == "inv" && f.runs(msgkey.CII)
	switch {
	case !f.runs(extractor) && !madeByCII:
		return "the flow has no extractor " + extractor
	case strings.Contains(rest, "~"):
		return "" // a hashed key hides its fields
	}
	switch scheme {
	case msgkey.EDIFACT, msgkey.X12:
		return f.wrongInterchange(key, scheme, fields[min(3, len(fields)):])
	case msgkey.HL7, msgkey.IDoc, msgkey.Tradacoms, msgkey.VDA:
		return f.wrongDate(key, fields[min(4, len(fields)):])
	case msgkey.UBL, msgkey.CII, "inv", msgkey.FatturaPA, msgkey.KSeF:
		return f.wrongInvoice(scheme, fields)
	case msgkey.JSON:
		return unless(f.joins(len(fields), f.jsonParts()), "the flow's json_pointers make another number of fields")
	case msgkey.XML:
		return unless(len(fields) == 1+len(f.with.XMLPaths), "the flow's xml_paths make another number of fields")
	case msgkey.Headers:
		return unless(f.joins(len(fields), len(f.with.KeyHeaders)), "the flow's key_headers make another number of fields")
	case msgkey.CXML:
		return unless(len(fields) >= 3 == f.with.CXMLOrder, "the flow's cxml_order makes other fields")
	case msgkey.SFTP:
		return unless(len(fields) > 2 || f.with.FilePattern != "", "the flow has no file_pattern, so its keys end with the content's hash")
	}
	return ""
}

// joins reports whether a key can have that many fields, if its ID has that many parts beside the record key.
func (f *Flow) joins(fields, parts int) bool {
	switch {
	case f.with.AnyRecordKey: // a null record key adds nothing
		return fields == parts || fields == parts+1
	case f.with.WithRecordKey:
		return fields == parts+1
	default:
		return fields == parts
	}
}

func (f *Flow) jsonParts() int {
	if f.with.JSONWithHeaders {
		return len(f.with.JSONPointers) + len(f.with.KeyHeaders)
	}
	return len(f.with.JSONPointers)
}

func unless(fits bool, why string) string {
	if fits {
		return ""
	}
	return why
}

// runs reports whether an extractor makes the flow's keys or aliases.
func (f *Flow) runs(extractor string) bool {
	names := slices.Concat(f.Extractors, f.Aliases)
	if slices.Contains(names, extractor) {
		return true
	}
	isPartOfAuto := extractor == msgkey.AS4 || slices.Contains(msgkey.Sniffed(), extractor)
	return isPartOfAuto && slices.Contains(names, msgkey.Auto)
}

// wrongInterchange takes the fields after the control number.
func (f *Flow) wrongInterchange(key, scheme string, more []string) string {
	has := slices.ContainsFunc(more, func(field string) bool { return strings.Contains(field, ":") })
	namesMessage := scheme == msgkey.EDIFACT && f.with.EDIFACTMessages
	namesGroupOrSet := scheme == msgkey.X12 && f.with.X12Level != msgkey.X12Interchange
	needs := namesMessage || namesGroupOrSet
	tooFew := needs && !has
	tooMany := has && !needs && f.with.X12Level == msgkey.X12Interchange // EDIFACT's groups are optional
	if tooFew || tooMany {
		return "the flow's message_level makes other fields"
	}
	return f.wrongDate(key, more)
}

// wrongDate takes the fields that may hold the date. Globs see the key without it.
func (f *Flow) wrongDate(key string, more []string) string {
	i := slices.IndexFunc(more, interchangeDate.MatchString)
	if i < 0 {
		return unless(!f.Decide(key).WithDate, "the flow has with_date, so its keys include the interchange date")
	}
	head := strings.TrimSuffix(key, "/"+strings.Join(more, "/"))
	undated := strings.Join(slices.Concat([]string{head}, more[:i], more[i+1:]), "/")
	return unless(f.Decide(undated).WithDate, "the flow lacks with_date, so its keys have no interchange date")
}

// wrongInvoice takes the fields kind, seller, number and date.
func (f *Flow) wrongInvoice(scheme string, fields []string) string {
	if len(fields) < 4 {
		return ""
	}
	kind := fields[0]
	if namesRoot := kind != "" && kind[0] >= 'A' && kind[0] <= 'Z'; scheme == msgkey.UBL && namesRoot {
		return "" // another UBL document
	}
	if date := invoiceDates[f.with.InvoiceDate]; date != nil && !date.MatchString(fields[3]) {
		return "the flow has invoice_date: " + string(f.with.InvoiceDate)
	}
	seller, _, _ := strings.Cut(fields[1], ":")
	switch {
	case scheme == msgkey.FatturaPA || scheme == msgkey.KSeF:
		return ""
	case f.ownKeys && scheme != "inv":
		return "under preset: hub the keys of invoices start with inv:"
	case !f.ownKeys && f.with.SharedInvoices != (scheme == "inv"):
		return "the flow's scheme setting writes invoices under another scheme"
	}
	return unless(len(f.with.Sellers) == 0 || slices.Contains(f.with.Sellers, msgkey.Seller(seller)), "the flow's sellers do not list "+seller)
}
