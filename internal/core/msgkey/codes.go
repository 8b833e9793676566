package msgkey

import "strings"

// Code is the reason why a message has no key, or "" if it has one. The set is
// fixed, so codes are safe as metric labels and header values.
type Code string

func (c Code) format() string {
	name, _, _ := strings.Cut(string(c), ".")
	return name
}

// Codes of the chain and of the clean-up every format shares.
const (
	KeyNotFound  Code = "key.not_found" // none of the flow's extractors found its format
	EmptyPayload Code = "empty_payload" // null, or nothing but blanks
)

// Codes of formats that version 1 recognizes but cannot read.
const (
	TradacomsNotSupported Code = "tradacoms.not_supported" // the ledger uses key version 1
	HL7NotSupported       Code = "hl7.not_supported"       // the ledger uses key version 1
)

// Codes of the explicit key.
const (
	HeaderMissingKey Code = "header.missing_key"  // the record is of another format
	HeaderEmptyKey   Code = "header.empty_key"    // a field of the key is absent, blank or a placeholder
	HeaderKeyTooLong Code = "header.key_too_long" // more than 4096 bytes
	HeaderBinaryKey  Code = "header.binary_key"   // a binary number that starts or ends with the byte of a blank
)

// Codes of EDIFACT interchanges (ISO 9735).
const (
	EDIFACTNoUNB                Code = "edifact.no_unb"                // UNB is missing or misplaced
	EDIFACTBadUNA               Code = "edifact.bad_una"               // service characters equal, alphanumeric or blank, or UNA truncated
	EDIFACTUNBUnterminated      Code = "edifact.unb_unterminated"      // the record is truncated, or does not end with its trailer
	EDIFACTBadSyntaxID          Code = "edifact.bad_syntax_id"         // S001 is not like UNOC
	EDIFACTMissingSender        Code = "edifact.missing_sender"        // a field of the key is absent, blank or a placeholder
	EDIFACTMissingRecipient     Code = "edifact.missing_recipient"     // a field of the key is absent, blank or a placeholder
	EDIFACTMissingControlRef    Code = "edifact.missing_control_ref"   // a field of the key is absent, blank or a placeholder
	EDIFACTControlRefTooLong    Code = "edifact.control_ref_too_long"  // more than 14 bytes
	EDIFACTNoUNZ                Code = "edifact.no_unz"                // the record is truncated, or does not end with its trailer
	EDIFACTUNZMismatch          Code = "edifact.unz_mismatch"          // the trailer has another control number than the header
	EDIFACTMultipleInterchanges Code = "edifact.multiple_interchanges" // several messages in one record; split it
	EDIFACTInteractive          Code = "edifact.interactive"           // interactive EDIFACT (UIB)
	EDIFACTEncoding             Code = "edifact.encoding"              // an unknown encoding, or invalid bytes
)

// Codes of X12 interchanges (X12.5).
const (
	X12NoISA                Code = "x12.no_isa"                // the record is of another format
	X12ISATruncated         Code = "x12.isa_truncated"         // the record is truncated, or does not end with its trailer
	X12ISALayout            Code = "x12.isa_layout"            // separators are misplaced
	X12BadSeparators        Code = "x12.bad_separators"        // separators equal, or alphanumeric
	X12MissingSender        Code = "x12.missing_sender"        // a field of the key is absent, blank or a placeholder
	X12MissingReceiver      Code = "x12.missing_receiver"      // a field of the key is absent, blank or a placeholder
	X12BadControlNumber     Code = "x12.bad_control_number"    // ISA13 is not nine digits
	X12NoIEA                Code = "x12.no_iea"                // the record is truncated, or does not end with its trailer
	X12IEAMismatch          Code = "x12.iea_mismatch"          // the trailer has another control number than the header
	X12MultipleInterchanges Code = "x12.multiple_interchanges" // several messages in one record; split it
	X12Encoding             Code = "x12.encoding"              // an unknown encoding, or invalid bytes
)

// Codes of every XML format.
const (
	XMLNotWellFormed Code = "xml.not_well_formed" // truncated, or not XML 1.0 with namespaces
	XMLDTDForbidden  Code = "xml.dtd_forbidden"   // a DOCTYPE; in cXML, one with an internal subset
	XMLTooDeep       Code = "xml.too_deep"        // over 200 levels, attributes or namespace declarations, or 64 KiB in an identifying value
	XMLEncoding      Code = "xml.encoding"        // an unknown encoding, or invalid bytes
)

// Codes of UBL invoices (OASIS UBL 2.1).
const (
	UBLUnknownRoot      Code = "ubl.unknown_root"       // the record is of another format
	UBLMissingID        Code = "ubl.missing_id"         // a field of the key is absent, blank or a placeholder
	UBLMissingIssueDate Code = "ubl.missing_issue_date" // a field of the key is absent, blank or a placeholder
	UBLBadIssueDate     Code = "ubl.bad_issue_date"     // the issue date is not like 2026-11-02
	UBLMissingSeller    Code = "ubl.missing_seller"     // none of the configured seller identifiers
)

// Codes of CII invoices (UN/CEFACT CrossIndustryInvoice).
const (
	CIIUnknownRoot      Code = "cii.unknown_root"       // the record is of another format
	CIIMissingID        Code = "cii.missing_id"         // a field of the key is absent, blank or a placeholder
	CIIMissingIssueDate Code = "cii.missing_issue_date" // a field of the key is absent, blank or a placeholder
	CIIBadIssueDate     Code = "cii.bad_issue_date"     // the issue date is not like 20261102 with format 102
	CIIMissingSeller    Code = "cii.missing_seller"     // none of the configured seller identifiers
)

// Codes of the Standard Business Document Header.
const (
	SBDHUnknownRoot        Code = "sbdh.unknown_root"         // the record is of another format
	SBDHNoHeader           Code = "sbdh.no_header"            // the envelope has no header
	SBDHMissingInstanceID  Code = "sbdh.missing_instance_id"  // a field of the key is absent, blank or a placeholder
	SBDHMissingSender      Code = "sbdh.missing_sender"       // a field of the key is absent, blank or a placeholder
	SBDHNoBusinessDocument Code = "sbdh.no_business_document" // the envelope has no document
)

// Codes of cXML.
const (
	CXMLUnknownRoot      Code = "cxml.unknown_root"       // the record is of another format
	CXMLMissingPayloadID Code = "cxml.missing_payload_id" // a field of the key is absent, blank or a placeholder
)

// Codes of AS4 messages (ebMS 3.0).
const (
	AS4BadMultipart         Code = "as4.bad_multipart"          // no boundary, one that is too long, a missing delimiter, or a header of more than 64 KiB
	AS4NoSOAPPart           Code = "as4.no_soap_part"           // the root part is not readable XML
	AS4NotSOAP              Code = "as4.not_soap"               // not SOAP with an eb:Messaging header
	AS4NoMessaging          Code = "as4.no_messaging"           // not SOAP with an eb:Messaging header
	AS4NoUserMessage        Code = "as4.no_user_message"        // only signals, such as a receipt
	AS4MultipleUserMessages Code = "as4.multiple_user_messages" // several messages in one record; split it
	AS4MissingMessageID     Code = "as4.missing_message_id"     // a field of the key is absent, blank or a placeholder
	AS4MissingFrom          Code = "as4.missing_from"           // a field of the key is absent, blank or a placeholder
)

// Codes of AS2 messages (RFC 4130).
const (
	AS2MissingMessageID  Code = "as2.missing_message_id"  // a field of the key is absent, blank or a placeholder
	AS2EmptyMessageID    Code = "as2.empty_message_id"    // a field of the key is absent, blank or a placeholder
	AS2BadMessageID      Code = "as2.bad_message_id"      // control characters in it, or more than 998 bytes
	AS2MultipleMessageID Code = "as2.multiple_message_id" // repeated headers with different values
	AS2MissingFrom       Code = "as2.missing_from"        // a field of the key is absent, blank or a placeholder
)

// Codes of OFTP2 files (RFC 5024).
const (
	OFTP2MissingDSN  Code = "oftp2.missing_dsn"  // a field of the key is absent, blank or a placeholder
	OFTP2MissingOrig Code = "oftp2.missing_orig" // a field of the key is absent, blank or a placeholder
	OFTP2MissingDest Code = "oftp2.missing_dest" // a field of the key is absent, blank or a placeholder
	OFTP2BadDate     Code = "oftp2.bad_date"     // not CCYYMMDD
	OFTP2BadTime     Code = "oftp2.bad_time"     // not HHMMSScccc
	OFTP2BadSFID     Code = "oftp2.bad_sfid"     // not a base64 SFID command
)

// Codes of files.
const (
	SFTPMissingFilename Code = "sftp.missing_filename" // a field of the key is absent, blank or a placeholder
	SFTPMissingAccount  Code = "sftp.missing_account"  // a field of the key is absent, blank or a placeholder
)

// Codes of HTTP requests (Idempotency-Key).
const (
	RESTMissingKey    Code = "rest.missing_key"    // a field of the key is absent, blank or a placeholder
	RESTBadSFString   Code = "rest.bad_sf_string"  // malformed quoting, or not visible ASCII
	RESTKeyTooLong    Code = "rest.key_too_long"   // more than 255 bytes
	RESTMissingClient Code = "rest.missing_client" // a field of the key is absent, blank or a placeholder
)

// Codes of JSON documents.
const (
	JSONNotJSON         Code = "json.not_json"          // malformed, or not UTF-8
	JSONPointerNotFound Code = "json.pointer_not_found" // a pointer matches nothing
	JSONNotScalar       Code = "json.not_scalar"        // null, an object, an array, or a value of more than 64 KiB
	JSONEmptyValue      Code = "json.empty_value"       // a field of the key is absent, blank or a placeholder
	JSONDuplicateMember Code = "json.duplicate_member"  // a name on the pointer's path appears twice
)

// Codes of CloudEvents.
const (
	CEMissingSpecversion Code = "ce.missing_specversion" // a field of the key is absent, blank or a placeholder
	CEMissingID          Code = "ce.missing_id"          // a field of the key is absent, blank or a placeholder
	CEMissingSource      Code = "ce.missing_source"      // a field of the key is absent, blank or a placeholder
	CENotJSON            Code = "ce.not_json"            // a structured event is not a JSON object, or repeats an attribute
	CEUnsupportedFormat  Code = "ce.unsupported_format"  // a structured event in another format than JSON
	CEBatchUnsupported   Code = "ce.batch_unsupported"   // several messages in one record; split it
)

// Codes of payloads that must be unpacked or decoded first.
const (
	PayloadGzip     Code = "payload.gzip"     // unpack it, or move to key version 3 or later
	PayloadZip      Code = "payload.zip"      // unpack it
	PayloadAvro     Code = "payload.avro"     // a binary Schema Registry frame; convert it
	PayloadEncoding Code = "payload.encoding" // an unknown encoding, or invalid bytes
)

// Codes of containers that give no document. From version 3, the filter opens gzip, PDF
// and .p7m before the extractors run.
const (
	ContainerTooLarge   Code = "container.too_large"   // the unpacked content exceeds the limit
	ContainerTooDeep    Code = "container.too_deep"    // too many nested containers
	ContainerTooComplex Code = "container.too_complex" // beyond a limit on the work of reading it
	GzipBroken          Code = "gzip.broken"           // the container is damaged
	PDFBroken           Code = "pdf.broken"            // the container is damaged
	PDFEncrypted        Code = "pdf.encrypted"         // the container is encrypted
	PDFNoInvoice        Code = "pdf.no_invoice"        // the PDF embeds no invoice
	PDFMultipleInvoices Code = "pdf.multiple_invoices" // the PDF embeds several invoices
	P7MBroken           Code = "p7m.broken"            // the container is damaged
	P7MEncrypted        Code = "p7m.encrypted"         // the container is encrypted
	P7MCompressed       Code = "p7m.compressed"        // AS2 compression, which only preset: hub unpacks, from key version 7
	P7MDetached         Code = "p7m.detached"          // a signature without the signed file
)

// Codes of the packages that key version 6 opens under preset: hub.
const (
	ContainerMultipleDocuments Code = "container.multiple_documents" // a package of several documents, or an EDIFACT or X12 batch, has not passed the split stage
	ContainerTooManyFiles      Code = "container.too_many_files"     // a package has more than 10,000 members or parts
	MIMEBroken                 Code = "mime.broken"                  // the message is cut off, or a part cannot be decoded
	ZipBroken                  Code = "zip.broken"                   // the container is damaged
	ZipEncrypted               Code = "zip.encrypted"                // the container is encrypted
	PayloadArchive             Code = "payload.archive"              // a wrapper that is not opened, such as 7z, RAR or bzip2; unpack it
	PayloadEncrypted           Code = "payload.encrypted"            // OpenPGP, XML Encryption or other ciphertext; decrypt it
)

// Codes of the formats that key version 7 reads under preset: hub.
const (
	TarBroken      Code = "tar.broken"       // the container is damaged
	NACHANoTrailer Code = "nacha.no_trailer" // the record is truncated, or does not end with its trailer
)

// Codes of XML that is read by paths.
const (
	XMLUnknownRoot        Code = "xml.unknown_root"        // the record is of another format
	XMLPathNotFound       Code = "xml.path_not_found"      // a path has no value
	XMLRepeatedPath       Code = "xml.repeated_path"       // a path has several different values
	FatturaPAMissingField Code = "fatturapa.missing_field" // a field of the key is absent, blank or a placeholder
	KSeFMissingField      Code = "ksef.missing_field"      // a field of the key is absent, blank or a placeholder

	FatturaPAMultipleInvoices Code = "fatturapa.multiple_invoices" // a lot of several invoices; split it
)

// Codes of SAP IDocs.
const (
	IDocMissingNumber     Code = "idoc.missing_number"     // the number is blank or zero; the next extractor is tried
	IDocMissingSender     Code = "idoc.missing_sender"     // a field of the key is absent, blank or a placeholder
	IDocTruncated         Code = "idoc.truncated"          // the record is truncated, or does not end with its trailer
	IDocMultipleDocuments Code = "idoc.multiple_documents" // several messages in one record; split it
)

// Codes of TRADACOMS and VDA transmissions.
const (
	TradacomsBadSTX                Code = "tradacoms.bad_stx"                // STX lacks a party, its reference or its terminator
	TradacomsNoEND                 Code = "tradacoms.no_end"                 // the record is truncated, or does not end with its trailer
	TradacomsMultipleTransmissions Code = "tradacoms.multiple_transmissions" // several messages in one record; split it
	VDANoTrailer                   Code = "vda.no_trailer"                   // the record is truncated, or does not end with its trailer
	VDAMultipleTransmissions       Code = "vda.multiple_transmissions"       // several messages in one record; split it
	VDAMissingNumber               Code = "vda.missing_number"               // the number is blank or zero; the next extractor is tried
)

// Codes of HL7 v2 messages.
const (
	HL7MissingControlID Code = "hl7.missing_control_id" // a field of the key is absent, blank or a placeholder
	HL7Truncated        Code = "hl7.truncated"          // the record is truncated, or does not end with its trailer
	HL7MultipleMessages Code = "hl7.multiple_messages"  // several messages in one record; split it
)

// DocumentMissingNumber means that a message of an interchange has no usable document number.
const DocumentMissingNumber Code = "document.missing_number"

// DocumentReportsState means that an interchange gets no alias, because it holds only reports of a state.
const DocumentReportsState Code = "document.reports_state"

// DocumentMultipleDocuments means that a file of a money type has several numbers; split it.
const DocumentMultipleDocuments Code = "document.multiple_documents"

// Codes of the record key and of configured headers.
const (
	RecordKeyMissing Code = "record_key.missing"  // a field of the key is absent, blank or a placeholder
	RecordKeyEmpty   Code = "record_key.empty"    // a field of the key is absent, blank or a placeholder
	RecordKeyTooLong Code = "record_key.too_long" // more than 4096 bytes
	HeadersMissing   Code = "headers.missing"     // a field of the key is absent, blank or a placeholder
	HeadersEmpty     Code = "headers.empty"       // a field of the key is absent, blank or a placeholder
	HeadersTooLong   Code = "headers.too_long"    // more than 4096 bytes in one header
)

// Codes lists every code that this package can give, in the order of the
// documentation.
func Codes() []Code {
	return []Code{
		KeyNotFound, EmptyPayload, TradacomsNotSupported, HL7NotSupported,
		HeaderMissingKey, HeaderEmptyKey, HeaderKeyTooLong, HeaderBinaryKey,
		EDIFACTNoUNB, EDIFACTBadUNA, EDIFACTUNBUnterminated, EDIFACTBadSyntaxID,
		EDIFACTMissingSender, EDIFACTMissingRecipient, EDIFACTMissingControlRef,
		EDIFACTControlRefTooLong, EDIFACTNoUNZ, EDIFACTUNZMismatch,
		EDIFACTMultipleInterchanges, EDIFACTInteractive, EDIFACTEncoding,
		X12NoISA, X12ISATruncated, X12ISALayout, X12BadSeparators, X12MissingSender,
		X12MissingReceiver, X12BadControlNumber, X12NoIEA, X12IEAMismatch,
		X12MultipleInterchanges, X12Encoding,
		XMLNotWellFormed, XMLDTDForbidden, XMLTooDeep, XMLEncoding,
		UBLUnknownRoot, UBLMissingID, UBLMissingIssueDate, UBLBadIssueDate, UBLMissingSeller,
		CIIUnknownRoot, CIIMissingID, CIIMissingIssueDate, CIIBadIssueDate, CIIMissingSeller,
		SBDHUnknownRoot, SBDHNoHeader, SBDHMissingInstanceID, SBDHMissingSender, SBDHNoBusinessDocument,
		AS4BadMultipart, AS4NoSOAPPart, AS4NotSOAP, AS4NoMessaging, AS4NoUserMessage, AS4MultipleUserMessages,
		AS4MissingMessageID, AS4MissingFrom,
		AS2MissingMessageID, AS2EmptyMessageID, AS2BadMessageID, AS2MultipleMessageID, AS2MissingFrom,
		OFTP2MissingDSN, OFTP2MissingOrig, OFTP2MissingDest, OFTP2BadDate, OFTP2BadTime, OFTP2BadSFID,
		SFTPMissingFilename, SFTPMissingAccount,
		RESTMissingKey, RESTBadSFString, RESTKeyTooLong, RESTMissingClient,
		JSONNotJSON, JSONPointerNotFound, JSONNotScalar, JSONEmptyValue, JSONDuplicateMember,
		CEMissingSpecversion, CEMissingID, CEMissingSource, CENotJSON, CEUnsupportedFormat, CEBatchUnsupported,
		CXMLUnknownRoot, CXMLMissingPayloadID,
		PayloadGzip, PayloadZip, PayloadAvro, PayloadEncoding,
		ContainerTooLarge, ContainerTooDeep, ContainerTooComplex, GzipBroken,
		PDFBroken, PDFEncrypted, PDFNoInvoice, PDFMultipleInvoices, P7MBroken, P7MEncrypted, P7MCompressed, P7MDetached,
		XMLUnknownRoot, XMLPathNotFound, XMLRepeatedPath, FatturaPAMissingField, KSeFMissingField,
		IDocMissingNumber, IDocMissingSender, IDocTruncated, IDocMultipleDocuments,
		TradacomsBadSTX, TradacomsNoEND, TradacomsMultipleTransmissions, VDANoTrailer, VDAMultipleTransmissions,
		HL7MissingControlID, HL7Truncated, HL7MultipleMessages,
		RecordKeyMissing, RecordKeyEmpty, RecordKeyTooLong, HeadersMissing, HeadersEmpty, HeadersTooLong,
		DebeziumNoEnvelope, DebeziumNoRecordKey, DebeziumNoPosition,
		FatturaPAMultipleInvoices, VDAMissingNumber, DocumentMissingNumber, DocumentReportsState, DocumentMultipleDocuments,
		ContainerMultipleDocuments, ContainerTooManyFiles, MIMEBroken, ZipBroken, ZipEncrypted, PayloadArchive, PayloadEncrypted,
		TarBroken, NACHANoTrailer,
	}
}
