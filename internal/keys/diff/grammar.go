package diff

import "strings"

// grammar is what the list of changes knows about a kind of EDI.
type grammar struct {
	message   string            // the tag that starts one
	loops     map[string]string // tags that start a loop, with its name; "" ends it
	envelopes map[string]envelope
	// qualified tags are named together with their first value, as in QTY+47.
	qualified []string
	joiner    string
	// labels name a field for a clerk. They go by segment and position, or by tag and position.
	labels map[string]string
}

// envelope is a segment that describes the transmission. Only the message's type and the test
// indicator are kept, because they change what the document means.
type envelope struct {
	elements int
	kept     []int
}

var grammars = map[syntax]*grammar{
	asEDIFACT: {
		message: "UNH",
		loops:   map[string]string{"LIN": "Line", "SEQ": "Payment", "UNS": "", "UNT": ""},
		envelopes: map[string]envelope{
			"UNB": {11, []int{11}}, "UNG": {8, nil}, "UNH": {7, []int{2}}, "UNT": {2, nil}, "UNE": {2, nil}, "UNZ": {2, nil},
		},
		qualified: strings.Fields("ALC CNT CTA CUX DTM FII FTX LOC MEA MOA NAD PAT PCD PIA PRI QTY RFF TAX"),
		joiner:    "+",
		labels: map[string]string{
			"UNB 11": "Test indicator", "UNH 2": "Message type", "BGM 1": "Document type", "BGM 2": "Document number", "BGM 3": "Message function",
			"DTM 1.2": "Date", "DTM+137 1.2": "Document date", "DTM+2 1.2": "Delivery date", "DTM+35 1.2": "Delivery date", "DTM+13 1.2": "Due date",
			"RFF 1.2": "Reference", "RFF+ON 1.2": "Order number", "RFF+VA 1.2": "VAT number", "RFF+PY 1.2": "Account number", "RFF+RT 1.2": "Routing number",
			"NAD 2": "Party", "NAD+SU 2": "Supplier", "NAD+BY 2": "Buyer", "NAD+DP 2": "Delivery party", "NAD+PE 2": "Payee",
			"NAD 4": "Party name", "NAD 5": "Street", "NAD 6": "City", "NAD 8": "Postcode", "NAD 9": "Country",
			"FII 2": "Account number", "FII 2.2": "Account holder", "FII 3": "Bank code", "FII 3.4": "Bank branch", "FII 3.7": "Bank name",
			"CUX 1.2": "Currency", "LIN 1": "Line number", "LIN 3": "Item number", "PIA 2": "Item number", "IMD 3.4": "Description", "FTX 4": "Text",
			"QTY 1.2": "Quantity", "QTY 1.3": "Unit", "PRI 1.2": "Price", "PCD 1.2": "Percentage", "TAX 5.4": "Tax rate", "CNT 1.2": "Control total",
			"MOA 1.2": "Amount", "MOA 1.3": "Currency", "MOA+9 1.2": amountDue, "MOA+77 1.2": totalAmount, "MOA+86 1.2": totalAmount, "MOA+39 1.2": totalAmount,
			"MOA+79 1.2": "Sum of lines", "MOA+203 1.2": "Line amount", "MOA+124 1.2": "Tax amount", "MOA+176 1.2": "Tax amount", "MOA+125 1.2": "Taxable amount",
		},
	},
	asX12: {
		message: "ST",
		loops: map[string]string{
			"IT1": "Line", "PO1": "Line", "POC": "Line", "LIN": "Line", "HL": "Level", "CLP": "Claim", "CLM": "Claim", "RMR": "Remittance",
			"TDS": "", "CTT": "", "PLB": "", "SE": "",
		},
		envelopes: map[string]envelope{
			"ISA": {16, []int{15}}, "GS": {8, nil}, "ST": {3, []int{1}}, "SE": {2, nil}, "GE": {2, nil}, "IEA": {2, nil},
		},
		qualified: strings.Fields("AMT DTM DTP N1 N9 NM1 PER QTY REF"),
		joiner:    "*",
		labels: map[string]string{
			"ISA 15": "Test indicator", "ST 1": "Message type", "BIG 1": "Invoice date", "BIG 2": "Invoice number", "BIG 4": "Order number",
			"BEG 3": "Order number", "BEG 5": "Order date", "BSN 2": "Shipment number", "CUR 2": "Currency", "DTM 2": "Date", "DTP 3": "Date",
			"REF 2": "Reference", "REF*PY 2": "Account number", "REF*RT 2": "Routing number", "AMT 2": "Amount", "QTY 2": "Quantity",
			"N1 2": "Party name", "N1*RI 2": "Remit to", "N1*PE 2": "Payee", "N1 4": "Party", "NM1 3": "Name",
			"N3 1": "Street", "N4 1": "City", "N4 2": "State", "N4 3": "Postcode", "ITD 6": "Due date", "ITD 7": "Days to pay",
			"IT1 1": "Line number", "IT1 2": "Quantity", "IT1 3": "Unit", "IT1 4": "Price", "IT1 7": "Item number", "PID 5": "Description",
			"PO1 1": "Line number", "PO1 2": "Quantity", "PO1 3": "Unit", "PO1 4": "Price", "PO1 7": "Item number", "SN1 2": "Quantity",
			"TDS 1": totalInCents, "TXI 2": "Tax amount", "CTT 1": "Number of lines", "RMR 4": "Paid amount",
			"BPR 2": totalAmount, "BPR 7": "Payer's routing number", "BPR 9": "Payer's account number",
			"BPR 13": "Payee's routing number", "BPR 15": "Payee's account number", "BPR 16": "Payment date",
			"CLM 2": "Claim amount", "CLP 3": "Claim amount", "CLP 4": "Paid amount",
		},
	},
	asHL7: {
		message: "MSH",
		loops:   map[string]string{"OBR": "Request"},
		envelopes: map[string]envelope{
			"MSH": {28, []int{8, 9, 11}}, "FHS": {14, nil}, "BHS": {14, nil}, "BTS": {3, nil}, "FTS": {2, nil},
		},
		labels: map[string]string{
			"MSH 9": "Message type", "MSH 9.2": "Event", "MSH 11": "Test indicator",
			"PID 3": "Patient ID", "PID 5": "Family name", "PID 5.2": "Given name", "PID 7": "Date of birth", "PID 8": "Sex", "PID 11": "Street", "PID 11.3": "City",
			"PV1 2": "Patient class", "PV1 3": "Ward", "PV1 3.2": "Room", "PV1 3.3": "Bed", "ORC 1": "Order control", "OBR 4": "Service", "OBR 25": "Result status",
			"OBX 3": "Observation code", "OBX 3.2": "Observation", "OBX 5": "Result", "OBX 6": "Unit", "OBX 7": "Reference range", "OBX 8": "Abnormal flag", "OBX 11": "Result status",
			"NTE 3": "Comment", "DG1 3": "Diagnosis", "AL1 3": "Allergen", "FT1 11": "Amount",
		},
	},
}

// Labels of the fields that follow a bank account in the list.
const (
	amountDue    = "Amount due"
	totalAmount  = "Total amount"
	totalInCents = "Total in cents"
)
