package msgkey

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Options are the settings that affect a chain's keys. Do not modify their slices after
// NewChain.
type Options struct {
	// Lenient skips the check of the trailer in EDIFACT (UNZ), X12 (IEA) and
	// AS4 (the closing delimiter of MIME), and takes an X12 ISA that is not padded, ISA13 of 1 to 9 digits
	// included. A truncated file may then take the key of the complete one. From version 3
	// it also takes HL7 without the end of its frame or batch, and FatturaPA lots.
	Lenient bool

	// Sellers is which identifiers of a UBL or CII seller are read, in order;
	// the first that is there counts. Empty means Version.Sellers.
	Sellers []Seller
	// SharedInvoices writes keys of UBL and CII under the one scheme "inv", so
	// that an invoice in both syntaxes has one key.
	SharedInvoices bool

	// CXMLOrder adds the From identity and the orderID to a cXML key, for
	// senders whose payloadID is weak (a bare timestamp).
	CXMLOrder bool

	// EDIFACTMessages adds 0062 and 0065 of every UNH, for messages that were
	// split before the filter.
	EDIFACTMessages bool
	// X12Level adds the groups, or groups and transaction sets, of an X12
	// interchange that was split before the filter.
	X12Level X12Level

	// JSONPointers are the RFC 6901 pointers of the extractor "json", in the
	// key's order.
	JSONPointers []string
	// FilePattern is a regular expression (RE2) with capture groups over the
	// base name of an SFTP file; its groups identify the file. Empty: the name
	// and the content's hash do.
	FilePattern string
	// OFTP1Dates takes OFTP 1's dates (YYMMDD) and times (HHMMSS) too.
	OFTP1Dates bool

	// XMLPaths are the paths of the extractor "xml", such as /Order/Head/@id, in key order.
	XMLPaths []string

	// InvoiceDate is how much of an XML invoice's issue date is in its key. Empty means
	// InvoiceDay.
	InvoiceDate InvoiceDate
	// KeyHeaders are the record headers of the extractor "headers", in key order. Their
	// case does not matter, except that from version 9 a header with the same case wins.
	KeyHeaders []string
	// WithRecordKey adds the record key to the keys of "json", "headers" and "content".
	WithRecordKey bool
	// AnyRecordKey does so also for "header", and a null or empty record key adds nothing.
	AnyRecordKey bool
	// JSONWithHeaders adds the values of KeyHeaders to the keys of "json".
	JSONWithHeaders bool
	// NeedsLogPosition makes "debezium" refuse a change without one under every version.
	NeedsLogPosition bool

	// Version selects the extraction rules; set the ledger's version. Zero means the
	// oldest version that has all of the chain's extractors. An extractor that is newer
	// than an explicit version finds no key.
	Version Version
}

// Seller is a kind of identifier of an invoice's seller, as written in the key.
type Seller string

// The kinds of seller identifiers, by their business term in EN 16931.
const (
	SellerVAT          Seller = "vat" // BT-31
	SellerRegistration Seller = "reg" // BT-30
	SellerID           Seller = "id"  // BT-29
	SellerEndpoint     Seller = "ep"  // BT-34
	SellerTax          Seller = "tax" // BT-32
)

const sellerKinds = 5

// DefaultSellers returns the order of seller identifiers in version 1.
func DefaultSellers() []Seller {
	return []Seller{SellerVAT, SellerRegistration, SellerID, SellerEndpoint}
}

// X12Level is how far an X12 key goes down.
type X12Level string

// The levels. The zero value is the interchange alone.
const (
	X12Interchange  X12Level = ""
	X12Groups       X12Level = "group"       // GS01, GS02, GS03 and GS06 of every group
	X12Transactions X12Level = "transaction" // and ST01 and ST02 of every transaction set
)

// InvoiceDate is how much of an invoice's issue date identifies it.
type InvoiceDate string

// The choices.
const (
	InvoiceDay    InvoiceDate = "day"
	InvoiceYear   InvoiceDate = "year" // as France and Italy compare invoices
	InvoiceNoDate InvoiceDate = "none" // as KSeF does
)

// of returns what counts of a date that starts with its year.
func (d InvoiceDate) of(date string) string {
	switch d {
	case InvoiceYear:
		return date[:min(len(date), len("2006"))]
	case InvoiceNoDate:
		return ""
	default:
		return date
	}
}

// OptionError refuses an option.
type OptionError struct {
	Option string // as the field is named in Options
	Value  string
	Why    string // what is wrong, and what to write
}

func (e *OptionError) Error() string { return fmt.Sprintf("%s %q: %s", e.Option, e.Value, e.Why) }

// settings holds compiled Options.
type settings struct {
	Options

	sniffed     []*extractor // what auto chooses from
	filePattern *regexp.Regexp
	pointers    []pointer
	paths       *pathQuery
	keyHeaders  []string // in lower case
	// globalFirst ranks a party's identifiers without a scheme last. A configured order is
	// followed as it is, because it may rely on them to tell branches apart.
	globalFirst bool
	alias       bool     // see Chain.AsAlias
	moves       []string // see Chain.WithClasses
	unnumbered  bool     // see UnnumberedIDoc
}

func (o Options) compile() (*settings, error) {
	s := &settings{Options: o}
	if len(s.Sellers) == 0 {
		s.Sellers = o.Version.Sellers()
	}
	s.globalFirst = s.v3() && slices.Equal(s.Sellers, o.Version.Sellers())
	for i, k := range s.Sellers {
		if !slices.Contains(CurrentVersion().Sellers(), k) {
			return nil, &OptionError{"Sellers", string(k), "no such identifier; write " + sellerNames()}
		}
		if slices.Contains(s.Sellers[:i], k) {
			return nil, &OptionError{"Sellers", string(k), "named twice"}
		}
	}
	switch o.X12Level {
	case X12Interchange, X12Groups, X12Transactions:
	default:
		return nil, &OptionError{"X12Level", string(o.X12Level), "no such level; write group or transaction, or leave it out"}
	}
	switch o.InvoiceDate {
	case "", InvoiceDay, InvoiceYear, InvoiceNoDate:
	default:
		return nil, &OptionError{"InvoiceDate", string(o.InvoiceDate), "write day, year or none"}
	}
	if err := s.compileKeyHeaders(); err != nil {
		return nil, err
	}
	if err := s.compilePattern(); err != nil {
		return nil, err
	}
	for _, text := range o.JSONPointers {
		p, why := parsePointer(text)
		if why != "" {
			return nil, &OptionError{"JSONPointers", text, why}
		}
		s.pointers = append(s.pointers, p)
	}
	if err := checkPaths(o.XMLPaths); err != nil {
		return nil, err
	}
	if len(o.XMLPaths) > 0 {
		s.paths = newPathQuery(o.XMLPaths...)
	}
	s.sniffed = sniffedExtractors(o.Version)
	return s, nil
}

func sellerNames() string {
	names := make([]string, 0, sellerKinds)
	for _, k := range CurrentVersion().Sellers() {
		names = append(names, string(k))
	}
	return strings.Join(names, ", ")
}

func (s *settings) compilePattern() error {
	if s.FilePattern == "" {
		return nil
	}
	re, err := regexp.Compile(s.FilePattern)
	if err != nil {
		return &OptionError{"FilePattern", s.FilePattern, err.Error()}
	}
	if re.NumSubexp() == 0 {
		return &OptionError{"FilePattern", s.FilePattern, "has no capture group; put what identifies the file in parentheses"}
	}
	s.filePattern = re
	return nil
}
