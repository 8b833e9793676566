package rules

import (
	"errors"
	"strconv"
	"strings"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/core/msgkey"
)

// The values of message_level and scheme.
const (
	LevelInterchange = "interchange" // the interchange alone
	LevelGroup       = "group"       // and its groups
	LevelMessage     = "message"     // and the messages of EDIFACT, the groups and transaction sets of X12
	SchemeFormat     = "format"      // ubl:… and cii:…
	SchemeInvoice    = "inv"         // inv:… for both
)

// options holds the index of the deciding rule for each extractor option
// (internal/core/msgkey/README.md). Only rules without key set them.
type options struct{ lenient, sellers, scheme, cxmlOrder, level, pointers, pattern, oftp1, paths, headers, recordKey, date int }

func (o *options) take(i int, r *Rule) {
	first(&o.lenient, i, r.Lenient.Set)
	first(&o.sellers, i, r.Sellers.Set)
	first(&o.scheme, i, r.Scheme.Set)
	first(&o.cxmlOrder, i, r.CXMLOrder.Set)
	first(&o.level, i, r.MessageLevel.Set)
	first(&o.pointers, i, r.JSONPointers.Set)
	first(&o.pattern, i, r.FilePattern.Set)
	first(&o.oftp1, i, r.OFTP1.Set)
	first(&o.paths, i, r.XMLPaths.Set)
	first(&o.headers, i, r.KeyHeaders.Set)
	first(&o.recordKey, i, r.RecordKey.Set)
	first(&o.date, i, r.InvoiceDate.Set)
}

func noOptions() options {
	return options{unset, unset, unset, unset, unset, unset, unset, unset, unset, unset, unset, unset}
}

// of builds the extractor options from the deciding rules.
func (o *options) of(rules []compiled) msgkey.Options {
	var r Rule
	r.Lenient, r.Sellers, r.Scheme, r.CXMLOrder = rules[o.lenient].Lenient, rules[o.sellers].Sellers, rules[o.scheme].Scheme, rules[o.cxmlOrder].CXMLOrder
	r.MessageLevel, r.JSONPointers, r.FilePattern = rules[o.level].MessageLevel, rules[o.pointers].JSONPointers, rules[o.pattern].FilePattern
	r.OFTP1, r.XMLPaths = rules[o.oftp1].OFTP1, rules[o.paths].XMLPaths
	r.KeyHeaders, r.InvoiceDate = rules[o.headers].KeyHeaders, rules[o.date].InvoiceDate
	r.RecordKey = rules[o.recordKey].RecordKey
	return r.options()
}

// options returns the rule's extractor options, with defaults for unset ones.
func (r *Rule) options() msgkey.Options {
	o := msgkey.Options{
		Lenient: r.Lenient.Value, SharedInvoices: r.Scheme.Value == SchemeInvoice, CXMLOrder: r.CXMLOrder.Value,
		EDIFACTMessages: r.MessageLevel.Value == LevelMessage, JSONPointers: r.JSONPointers.Value,
		FilePattern: r.FilePattern.Value, OFTP1Dates: r.OFTP1.Value, XMLPaths: r.XMLPaths.Value,
		KeyHeaders: r.KeyHeaders.Value, WithRecordKey: r.RecordKey.Value, InvoiceDate: msgkey.InvoiceDate(r.InvoiceDate.Value),
	}
	for _, s := range r.Sellers.Value {
		o.Sellers = append(o.Sellers, msgkey.Seller(s))
	}
	switch r.MessageLevel.Value {
	case LevelGroup:
		o.X12Level = msgkey.X12Groups
	case LevelMessage:
		o.X12Level = msgkey.X12Transactions
	}
	return o
}

// options reports invalid extractor options with their setting and location.
func (c *checker) options() {
	r := c.rule
	c.oneOf("message_level", r.MessageLevel, LevelInterchange, LevelGroup, LevelMessage)
	c.oneOf("scheme", r.Scheme, SchemeFormat, SchemeInvoice)
	c.oneOf("invoice_date", r.InvoiceDate, string(msgkey.InvoiceDay), string(msgkey.InvoiceYear), string(msgkey.InvoiceNoDate))
	if r.Sellers.Set && len(r.Sellers.Value) == 0 {
		c.report(r.Sellers.At, "sellers", "[]", "needs at least one of "+strings.Join(sellers(msgkey.CurrentVersion()), ", "))
	}
	for _, s := range []struct {
		name string
		at   setting.Place
		o    msgkey.Options
	}{
		{"sellers", r.Sellers.At, msgkey.Options{Sellers: (&Rule{Sellers: r.Sellers}).options().Sellers}},
		{"json_pointers", r.JSONPointers.At, msgkey.Options{JSONPointers: r.JSONPointers.Value}},
		{"xml_paths", r.XMLPaths.At, msgkey.Options{XMLPaths: r.XMLPaths.Value}},
		{"key_headers", r.KeyHeaders.At, msgkey.Options{KeyHeaders: r.KeyHeaders.Value}},
		{"file_pattern", r.FilePattern.At, msgkey.Options{FilePattern: r.FilePattern.Value}},
	} {
		_, err := s.o.NewChain(msgkey.Header)
		if refused, ok := errors.AsType[*msgkey.OptionError](err); ok {
			c.report(s.at, s.name, strconv.Quote(refused.Value), refused.Why)
		}
	}
}

func sellers(v msgkey.Version) []string {
	var names []string
	for _, s := range v.Sellers() {
		names = append(names, string(s))
	}
	return names
}
