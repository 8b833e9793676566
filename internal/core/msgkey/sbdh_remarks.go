package msgkey

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
)

// The elements that sbdhCheck reads; see place.
const (
	checkOther = firstOwn + iota
	checkWrapper
	checkHeader // and every element in it
	checkRoot
	checkRole // a child of the root, or in CII a trade party
	checkParty
	checkEndpoint
	checkContext
	checkGuideline
	checkProcess
	checkCustomization
	checkProfile
	checkVersion
	checkType
	checkBinary
)

const peppolEnvelope = "http://peppol.eu/xsd/ticc/envelope/1.0"

// checkSteps lead to the header and to the values of UBL and CII that it repeats.
var checkSteps = []step{
	{from: checkWrapper, space: sbdhSpace, local: sbdhRoot, to: checkWrapper},
	{from: checkWrapper, space: sbdhSpace, local: "StandardBusinessDocumentHeader", to: checkHeader, text: true},
	{from: checkWrapper, space: anySpace, local: "Body", to: checkWrapper},
	{from: checkWrapper, space: anySpace, local: "Header", to: checkWrapper},
	{from: checkWrapper, space: peppolEnvelope, local: "BinaryContent", to: checkBinary},
	{from: checkWrapper, local: "*", to: checkRoot},
	{from: checkHeader, local: "*", to: checkHeader, text: true},
	{from: checkRoot, space: ublBasic, local: "CustomizationID", to: checkCustomization, text: true},
	{from: checkRoot, space: ublBasic, local: "ProfileID", to: checkProfile, text: true},
	{from: checkRoot, space: ublBasic, local: "UBLVersionID", to: checkVersion, text: true},
	{from: checkRoot, space: ublBasic, local: "InvoiceTypeCode", to: checkType, text: true},
	{from: checkRoot, space: ublBasic, local: "CreditNoteTypeCode", to: checkType, text: true},
	{from: checkRoot, space: anySpace, local: "ExchangedDocumentContext", to: checkContext},
	{from: checkRoot, space: anySpace, local: "ExchangedDocument", to: checkContext},
	{from: checkRoot, space: anySpace, local: "SupplyChainTradeTransaction", to: checkContext},
	{from: checkRoot, local: "*", to: checkRole},
	{from: checkRole, space: ublAggregate, local: "Party", to: checkParty},
	{from: checkRole, space: ublBasic, local: "EndpointID", to: checkEndpoint, text: true},
	{from: checkRole, space: anySpace, local: "URIUniversalCommunication", to: checkParty},
	{from: checkParty, space: ublBasic, local: "EndpointID", to: checkEndpoint, text: true},
	{from: checkParty, space: anySpace, local: "URIID", to: checkEndpoint, text: true},
	{from: checkContext, space: anySpace, local: "GuidelineSpecifiedDocumentContextParameter", to: checkGuideline},
	{from: checkContext, space: anySpace, local: "BusinessProcessSpecifiedDocumentContextParameter", to: checkProcess},
	{from: checkContext, space: anySpace, local: "TypeCode", to: checkType, text: true},
	{from: checkContext, space: anySpace, local: "ApplicableHeaderTradeAgreement", to: checkContext},
	{from: checkContext, space: anySpace, local: "SellerTradeParty", to: checkRole},
	{from: checkContext, space: anySpace, local: "BuyerTradeParty", to: checkRole},
	{from: checkGuideline, space: anySpace, local: "ID", to: checkCustomization, text: true},
	{from: checkProcess, space: anySpace, local: "ID", to: checkProfile, text: true},
}

var (
	uncheckedSteps = []step{{from: document, local: "*", to: checkOther}}
	wrappedSteps   = slices.Concat([]step{
		{from: document, space: sbdhSpace, local: sbdhRoot, to: checkWrapper},
		{from: document, space: soap11, local: "Envelope", to: checkWrapper},
		{from: document, space: soap12, local: "Envelope", to: checkWrapper},
	}, uncheckedSteps, checkSteps)
	enclosedSteps = slices.Concat([]step{{from: document, local: "*", to: checkRoot}}, checkSteps)
)

// sbdhRoles names the party elements of a document's sender and receiver.
var sbdhRoles = map[string][2]string{
	"Invoice":              {"AccountingSupplierParty", "AccountingCustomerParty"},
	"CreditNote":           {"AccountingSupplierParty", "AccountingCustomerParty"},
	"SelfBilledInvoice":    {"AccountingCustomerParty", "AccountingSupplierParty"},
	"SelfBilledCreditNote": {"AccountingCustomerParty", "AccountingSupplierParty"},
	"CrossIndustryInvoice": {"SellerTradeParty", "BuyerTradeParty"},
	"Order":                {"BuyerCustomerParty", "SellerSupplierParty"},
	"OrderChange":          {"BuyerCustomerParty", "SellerSupplierParty"},
	"OrderCancellation":    {"BuyerCustomerParty", "SellerSupplierParty"},
	"OrderResponse":        {"SellerSupplierParty", "BuyerCustomerParty"},
	"DespatchAdvice":       {"DespatchSupplierParty", "DeliveryCustomerParty"},
	"ReceiptAdvice":        {"DeliveryCustomerParty", "DespatchSupplierParty"},
	"Catalogue":            {"ProviderParty", "ReceiverParty"},
	"ApplicationResponse":  {"SenderParty", "ReceiverParty"},
}

// sbdhRepeated are the values of a header that the document can confirm.
var sbdhRepeated = [...]string{
	"Sender/Identifier", "Receiver/Identifier", "DocumentIdentification/Standard", "DocumentIdentification/Type",
	"DocumentIdentification/TypeVersion", "DOCUMENTID/InstanceIdentifier", "PROCESSID/InstanceIdentifier",
}

// sbdhCheck makes the remarks on an SBDH: every value that neither describes the
// transmission nor agrees with the document (Peppol's rules BR-SBDH-1 to 4).
//
// A remark is a doubtful value of the envelope that is mixed into the body hash, which otherwise omits the
// envelope; see remarks. Changing a remark, even its name or order, changes the hashes that ledgers have stored.
//
// add always records its value, and given only one that is not blank. unless records a fault without a value.
type sbdhCheck struct {
	remarks

	present bool
	peppol  bool   // whose values are mandatory
	country bool   // is stated
	leaf    bool   // no element has ended since the last one opened
	scope   string // Type of the open Scope
	stated  [len(sbdhRepeated)]string

	// Of the document.
	space, root, customization, profile, version string
	selfBilled                                   bool
	role, scheme                                 string
	endpoints                                    map[string]string // by role
}

// steps returns what the walker must report. c may be nil.
func (c *sbdhCheck) steps() []step {
	switch {
	case c == nil:
		return uncheckedSteps
	case c.present: // read from the envelope around this document
		return enclosedSteps
	}
	return wrappedSteps
}

func (c *sbdhCheck) take(w *walker, at place, ended bool) {
	switch {
	case at == checkHeader:
		c.header(w, ended)
	case !c.present:
	case ended:
		c.value(w, at)
	case at == checkRoot:
		name := w.open[len(w.open)-1].name
		c.space, c.root = string(spaceOf(w, name[:max(bytes.IndexByte(name, ':'), 0)])), string(w.rawAttr("*"))
	case at == checkRole:
		c.role = string(w.rawAttr("*"))
	case at == checkEndpoint:
		c.scheme = string(w.attr("schemeID"))
	}
}

func (c *sbdhCheck) value(w *walker, at place) {
	switch at { //nolint:exhaustive // the other places have no text
	case checkCustomization:
		first(&c.customization, w.content())
	case checkProfile:
		first(&c.profile, w.content())
	case checkVersion:
		first(&c.version, w.content())
	case checkType:
		c.selfBilled = isSelfBilled(w.content()) && !strings.HasPrefix(c.root, "SelfBilled")
	case checkEndpoint:
		if c.endpoints == nil {
			c.endpoints = map[string]string{}
		}
		if roles := sbdhRoles[c.root]; slices.Contains(roles[:], c.role) {
			c.endpoints[c.role] = strings.TrimPrefix(c.scheme+":"+string(w.content()), ":")
		}
	}
}

func (c *sbdhCheck) header(w *walker, ended bool) {
	if !ended {
		c.present, c.leaf, c.role = true, true, string(head(w.rawAttr("*"), 2*maxCode))
		if authority := w.attr("Authority"); string(authority) == "iso6523-actorid-upis" {
			c.peppol = true
		} else {
			c.given("Authority", 0, authority)
		}
		return
	}
	if c.leaf {
		c.headerValue(string(head(w.rawAttr("*"), 2*maxCode)), c.role, w.content())
	}
	c.leaf = false
}

func (c *sbdhCheck) headerValue(parent, name string, value []byte) {
	if parent == "Scope" {
		if name == "Type" {
			c.scope = string(head(value, 4*maxCode))
			if c.scope != "DOCUMENTID" && c.scope != "PROCESSID" && c.scope != "COUNTRY_C1" {
				c.add("Scope", 0, value)
			}
			return
		}
		parent = c.scope
	}
	path := parent + "/" + name
	switch i := slices.Index(sbdhRepeated[:], path); {
	case i >= 0 && c.stated[i] == "":
		c.stated[i] = string(value)
	case path == "COUNTRY_C1/InstanceIdentifier": // only Peppol's statistics read it
		c.country = len(value) == len("DE")
	case name == "CreationDateAndTime":
		c.unless(datePattern(string(head(value, len("CCYY-MM-DDThh:mm:ss"))), "dddd-dd-ddTdd:dd:dd"), "time", 0)
	case len(value) == 0 && c.peppol, len(value) > 0 && !describesTransmission(parent, name, string(value)):
		c.add(path, 0, value)
	}
}

// describesTransmission reports a value whose correction changes nothing for the receiver.
func describesTransmission(parent, name, value string) bool {
	switch parent {
	case "DocumentIdentification", "StandardBusinessDocumentHeader":
		isDefault := (name == "HeaderVersion" && value == "1.0") || (name == "MultipleType" && value == "false")
		return name == "InstanceIdentifier" || isDefault
	case "DOCUMENTID":
		return value == "busdox-docid-qns" || value == "peppol-doctype-wildcard"
	case "PROCESSID":
		return value == "cenbii-procid-ubl"
	}
	return parent == "ContactInformation"
}

func (c *sbdhCheck) finish() remarks {
	if !c.present {
		return nil
	}
	roles, version := sbdhRoles[c.root], cmp.Or(c.version, "2.1")
	if c.selfBilled {
		slices.Reverse(roles[:])
	}
	if c.root == "CrossIndustryInvoice" {
		version = "D16B"
	}
	right := [...]string{
		c.endpoints[roles[0]], c.endpoints[roles[1]], c.space, c.root,
		version, c.space + "::" + c.root + "##" + c.customization + "::" + version, c.profile,
	}
	for i, stated := range c.stated {
		var wrong bool
		switch {
		case i < len(roles): // a party is mandatory, and has no case
			wrong = !strings.EqualFold(stated, right[i])
		case stated != "", c.peppol: // only Peppol requires the others
			wrong = stated != right[i]
		}
		if wrong {
			c.add(sbdhRepeated[i], 0, []byte(stated))
		}
	}
	c.unless(c.country || !c.peppol, "COUNTRY_C1", 0)
	return c.remarks
}
