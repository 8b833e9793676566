package msgkey

import "strings"

// KeyField is one field of a key, with its name in the standard and its location.
type KeyField struct {
	Name, Value string
	// Header is the name of the record header that holds it, in lower case, or "".
	Header string
	// Offset is the byte offset of the first non-empty part in the record value. It is
	// Nowhere for a field that comes from a header, was decoded or computed, or is not tracked.
	Offset int
}

// Nowhere is the offset of a field without a known position in the value.
const Nowhere = -1

// Fields returns the key's fields without their locations or the with_date suffix.
func (f Found) Fields() []KeyField {
	scheme, rest, ok := strings.Cut(f.full, ":")
	switch {
	case !ok:
		return nil
	case f.Extractor == Header:
		return []KeyField{{"header " + HeaderName, f.full, HeaderName, Nowhere}}
	}
	names, more := fieldNames(scheme)
	if scheme == UBL && rest != "" && isUpper(rest[0]) {
		names, more = []string{"document type", "issuer", "ID", "IssueDate"}, "qualifier"
	}
	values := strings.Split(rest, "/") // an encoded part has none
	fields := make([]KeyField, len(values))
	for i, value := range values {
		name := more
		switch {
		case i == len(values)-1 && f.test():
			name = "test indicator"
		case i < len(names):
			name = names[i]
		}
		fields[i] = KeyField{Name: name, Value: value, Offset: Nowhere}
	}
	return fields
}

// test reports whether the last field marks test traffic.
func (f Found) test() bool {
	if strings.HasPrefix(f.full, CXML+":") {
		return strings.HasSuffix(f.full, "/T") && strings.Count(f.full, "/")%2 == 1 // of payloadID, or of it, sender and order
	}
	return f.suffix > 0
}

// fieldNames names the fixed fields of a scheme, and any further ones.
func fieldNames(scheme string) (names []string, more string) {
	switch scheme {
	case EDIFACT:
		return []string{"UNB S002 sender", "UNB S003 recipient", "UNB 0020 control reference"}, "UNG group, or UNH 0062:0065 message"
	case X12:
		return []string{"ISA05:ISA06 sender", "ISA07:ISA08 receiver", "ISA13 control number"}, "GS01:GS02:GS03:GS06 group, or ST01:ST02 transaction set"
	case UBL, CII, sharedScheme:
		return []string{"invoice or credit note", "seller (BT-31, BT-30, BT-29, BT-34)", "BT-1 invoice number", "BT-2 issue date"}, "self-billing buyer"
	case SBDH:
		return []string{"Sender/Identifier", "DocumentIdentification/InstanceIdentifier"}, ""
	case AS4:
		return []string{"From/PartyId", "eb:MessageId"}, ""
	case AS2:
		return []string{"header " + HeaderAS2From, "header " + HeaderMessageID}, ""
	case OFTP2:
		return []string{"SFIDORIG", "SFIDDEST", "SFIDDSN", "SFIDDATE", "SFIDTIME"}, ""
	case SFTP:
		return []string{"header " + HeaderSFTPAccount, "file name, or the groups of file_pattern", "SHA-256 of the content, first half"}, ""
	case REST:
		return []string{"header " + HeaderClientID, "header " + HeaderIdempotencyKey}, ""
	case JSON:
		return nil, "value of the next JSON pointer"
	case CE:
		return []string{"source", "id"}, ""
	case CXML:
		return []string{"payloadID", "From/Credential: domain and Identity", "orderID"}, ""
	}
	return fieldNames2(scheme)
}

// fieldNames2 covers the schemes that version 2 added.
func fieldNames2(scheme string) (names []string, more string) {
	switch scheme {
	case FatturaPA:
		return []string{"TipoDocumento", "seller's IdFiscaleIVA", "Numero", "Data"}, "self-billing buyer"
	case KSeF:
		return []string{"RodzajFaktury", "issuer's NIP", "invoice number", "issue date"}, ""
	case IDoc:
		return []string{"SNDPOR:SNDPRN:MANDT", "RCVPRN", "MESTYP", "DOCNUM"}, ""
	case Tradacoms:
		return []string{"STX FROM", "STX UNTO", "STX SNRF reference", "STX APRF application"}, ""
	case VDA:
		return []string{"record type", "customer", "supplier", "transmission number"}, ""
	case HL7:
		return []string{"MSH-3:MSH-4 sender", "MSH-5:MSH-6 recipient", "MSH-9 type", "MSH-10 control ID"}, ""
	case XML:
		return []string{"root element"}, "value of the next XML path"
	case Content:
		return []string{"payload hash"}, ""
	}
	return nil, "field"
}
