package msgkey

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"slices"
	"strings"
)

// Places in UBL documents other than invoices.
const (
	ublUUID = ublTypeCode + 1 + iota
	ublOrderReference
	ublDocumentResponse
	ublResponse
	ublDocumentReference

	// These tell versions of one document apart. ublQualifiers names them in the key.
	ublVersion
	ublSequence
	ublRevisionDate
	ublRevisionTime
	ublReferenceID
	ublStatus
)

var ublQualifiers = [...]string{"version", "seq", "revised", "at", "ref", "status"}

var ublDocumentSteps = []step{
	{from: document, space: sbdhSpace, local: sbdhRoot, to: envelope},
	{from: document, local: "*", to: ublRoot},
	{from: envelope, space: sbdhSpace, local: "StandardBusinessDocumentHeader", to: envelopeHeader},
	{from: envelope, local: "*", to: ublRoot},
	{from: ublRoot, space: ublBasic, local: "ID", to: ublID, text: true},
	{from: ublRoot, space: ublBasic, local: "UUID", to: ublUUID, text: true},
	{from: ublRoot, space: ublBasic, local: "IssueDate", to: ublIssueDate, text: true},
	{from: ublRoot, space: ublBasic, local: "VersionID", to: ublVersion, text: true},
	{from: ublRoot, space: ublBasic, local: "SequenceNumberID", to: ublSequence, text: true},
	{from: ublRoot, space: ublBasic, local: "ReminderSequenceNumeric", to: ublSequence, text: true},
	{from: ublRoot, space: ublBasic, local: "RevisionDate", to: ublRevisionDate, text: true},
	{from: ublRoot, space: ublBasic, local: "RevisionTime", to: ublRevisionTime, text: true},
	{from: ublRoot, space: ublBasic, local: "OrderResponseCode", to: ublStatus, text: true},
	{from: ublRoot, space: ublBasic, local: "AcceptedIndicator", to: ublStatus, text: true},
	{from: ublRoot, space: ublBasic, local: "DocumentStatusCode", to: ublStatus, text: true},
	{from: ublRoot, space: ublBasic, local: "ActionCode", to: ublStatus, text: true},
	{from: ublRoot, space: ublAggregate, local: "OrderReference", to: ublOrderReference},
	{from: ublOrderReference, space: ublBasic, local: "ID", to: ublReferenceID, text: true},
	{from: ublRoot, space: ublAggregate, local: "DocumentResponse", to: ublDocumentResponse},
	{from: ublDocumentResponse, space: ublAggregate, local: "Response", to: ublResponse},
	{from: ublResponse, space: ublBasic, local: "ResponseCode", to: ublStatus, text: true},
	{from: ublDocumentResponse, space: ublAggregate, local: "DocumentReference", to: ublDocumentReference},
	{from: ublDocumentReference, space: ublBasic, local: "ID", to: ublReferenceID, text: true},
	{from: ublParty, space: ublAggregate, local: "Party", to: ublParty}, // some roles wrap their party
}

// ublIssuers lists, for each party element, the document types that this party numbers.
// For other types it is SenderParty.
var ublIssuers = map[string][]string{
	"BuyerCustomerParty":            {"Order", "OrderChange", "OrderCancellation"},
	"SellerSupplierParty":           {"OrderResponse", "OrderResponseSimple", "Quotation", "InstructionForReturns"},
	"OriginatorCustomerParty":       {"RequestForQuotation"},
	"DespatchSupplierParty":         {"DespatchAdvice"},
	"DeliveryCustomerParty":         {"ReceiptAdvice"},
	"AccountingSupplierParty":       {"DebitNote", "FreightInvoice", "Reminder", "Statement", "PurchaseReceipt"},
	"AccountingCustomerParty":       {"RemittanceAdvice"},
	"ProviderParty":                 {"Catalogue", "CatalogueDeletion", "CatalogueItemSpecificationUpdate", "CataloguePricingUpdate"},
	"ReceiverParty":                 {"CatalogueRequest"},
	"InventoryReportingParty":       {"InventoryReport", "StockAvailabilityReport"},
	"CarrierParty":                  {"BillOfLading"},
	"ConsignorParty":                {"ForwardingInstructions", "PackingList"},
	"TransportUserParty":            {"TransportExecutionPlanRequest"},
	"TransportServiceProviderParty": {"TransportExecutionPlan"},
	"SendingLogisticsOperatorParty": {"Manifest"},
	"IssuerParty":                   {"GoodsCertificate", "GoodsItemPassport"},
	"ExporterParty":                 {"ExportCustomsDeclaration"},
	"RequestorParty":                {"Enquiry"},
	"ResponderParty":                {"EnquiryResponse"},
	"GuarantorParty":                {"GuaranteeCertificate"},
	"TendererParty":                 {"Tender", "TenderWithdrawal"},
	"EconomicOperatorParty":         {"ExpressionOfInterestRequest", "QualificationApplicationResponse", "TenderStatusRequest", "UnsubscribeFromProcedureRequest"},
	"ContractingParty": {
		"CallForTenders", "ContractAwardNotice", "ContractNotice", "PriorInformationNotice", "ExpressionOfInterestResponse",
		"QualificationApplicationRequest", "TenderContract", "TenderStatus", "UnsubscribeFromProcedureResponse",
	},
}

func ublIssuer(kind string) string {
	for party, kinds := range ublIssuers {
		if slices.Contains(kinds, kind) {
			return party
		}
	}
	return "SenderParty"
}

// ublDocument collects the identity of a UBL document other than an invoice.
type ublDocument struct {
	ubl
	uuid       string
	qualifiers [len(ublQualifiers)]string
	start, end int // of the root element's content
}

func readUBLDocument(p *payload, with *settings) (*ublDocument, Code, bool) {
	switch string(p.root) {
	case "CrossIndustryInvoice", "cXML", "Envelope": // spare these the search below
		return nil, UBLUnknownRoot, false
	}
	if !bytes.Contains(head(p.data, maxValue), []byte(ublSpacePrefix)) {
		return nil, UBLUnknownRoot, false
	}
	d := &ublDocument{}
	d.with = with
	code, found := newWalker(p.data, ublDocumentSteps, UBLUnknownRoot).read(d)
	return d, code, found
}

// fromUBLDocument extracts ubl:{type}/{issuer}/{ID}/{IssueDate} and any qualifiers.
func fromUBLDocument(p *payload, with *settings) (Found, Code, bool) {
	d, code, found := readUBLDocument(p, with)
	if code != "" {
		return Found{}, code, found
	}
	issuer, number := d.party(), cmp.Or(with.number(d.number), with.number(d.uuid))
	switch {
	case d.dated && d.date == "":
		return Found{}, UBLBadIssueDate, true
	case number == "" && !d.dated:
		return Found{}, UBLMissingID, true
	}
	if d.kind == "DebitNote" || d.kind == "FreightInvoice" {
		d.date = with.InvoiceDate.of(d.date)
	}
	if with.v3() {
		d.normalize()
	}
	key := []byte(encode(UBL, Field{d.kind}) + "/" + issuer + "/")
	key = append(append(appendPart(key, number), '/'), d.date...)
	for i, value := range d.qualifiers {
		if value != "" {
			key = appendPart(append(key, "/"+ublQualifiers[i]+":"...), value)
		}
	}
	if issuer == "" || number == "" {
		// Many types make these optional. The hash keeps distinct documents apart.
		sum := PayloadSHA256(p.data[d.start:d.end])
		key = hex.AppendEncode(append(key, "/sha256:"...), sum[:contentHex/2])
	}
	return newFound(string(key)), "", true
}

// normalize gives equal dates and booleans among the qualifiers one spelling.
func (d *ublDocument) normalize() {
	revised, at := &d.qualifiers[ublRevisionDate-ublVersion], &d.qualifiers[ublRevisionTime-ublVersion]
	if day, ok := isoDate(*revised); ok {
		*revised = day
	}
	if utc, ok := strings.CutSuffix(*at, "+00:00"); ok {
		*at = utc + "Z"
	}
	if status := &d.qualifiers[ublStatus-ublVersion]; d.kind == "OrderResponseSimple" { // AcceptedIndicator
		*status = cmp.Or(map[string]string{"1": "true", "0": "false"}[*status], *status)
	}
}

func (d *ublDocument) take(w *walker, at place, ended bool) Code {
	switch {
	case d.done:
	case at == ublRoot && ended:
		d.done, d.end = true, w.at
	case at == ublRoot:
		return d.open(w)
	case at == ublUUID && ended:
		first(&d.uuid, w.content())
	case at >= ublVersion && ended:
		first(&d.qualifiers[at-ublVersion], w.content())
	default:
		return d.ubl.take(w, at, ended)
	}
	return ""
}

// open checks the root's namespace and adds the steps to the issuer of its type.
func (d *ublDocument) open(w *walker) Code {
	d.kind, d.seen, d.start = string(w.rawAttr("*")), true, w.at
	prefix := strings.TrimSuffix(strings.TrimSuffix(string(w.open[len(w.open)-1].name), d.kind), ":")
	if space, _ := w.resolve([]byte(prefix)); string(space) != ublSpacePrefix+d.kind+"-2" {
		return w.unknown
	}
	issuer := step{from: ublRoot, space: ublAggregate, local: ublIssuer(d.kind), to: ublParty}
	w.steps = slices.Concat(w.steps, []step{issuer}, ublPartySteps, ublNameSteps)
	return ""
}
