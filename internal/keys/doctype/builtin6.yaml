# The built-in types of key version 6. Stored keys depend on them, so a change needs a new key version.

- name: pain.001
  root: Document
  namespace: urn:iso:std:iso:20022:tech:xsd:pain.001
  class: money
  issuer: /Document/*/GrpHdr/InitgPty/Id/*/Othr/Id
    | /Document/*/GrpHdr/InitgPty/Nm
    | /Document/*/PmtInf/Dbtr/Nm
    | /Document/*/PmtInf/DbtrAcct/Id/IBAN
    | /Document/*/PmtInf/DbtrAcct/Id/Othr/Id
  number: /Document/*/GrpHdr/MsgId
  date: /Document/*/GrpHdr/CreDtTm
  ignore: /Document/*/GrpHdr/CreDtTm
  new_ids: [/Document/*/GrpHdr/MsgId, /Document/*/PmtInf/PmtInfId]

- name: pain.008
  root: Document
  namespace: urn:iso:std:iso:20022:tech:xsd:pain.008
  class: money
  issuer: /Document/*/GrpHdr/InitgPty/Id/*/Othr/Id
    | /Document/*/GrpHdr/InitgPty/Nm
    | /Document/*/PmtInf/Cdtr/Nm
    | /Document/*/PmtInf/CdtrAcct/Id/IBAN
    | /Document/*/PmtInf/CdtrAcct/Id/Othr/Id
  number: /Document/*/GrpHdr/MsgId
  date: /Document/*/GrpHdr/CreDtTm
  ignore: /Document/*/GrpHdr/CreDtTm
  new_ids: [/Document/*/GrpHdr/MsgId, /Document/*/PmtInf/PmtInfId]

# OrgnlBizQry has the ID and time of the request, which are new when a statement is fetched again.
- name: camt.052
  root: Document
  namespace: urn:iso:std:iso:20022:tech:xsd:camt.052
  class: once
  ignore:
    - /Document/*/GrpHdr/MsgId
    - /Document/*/GrpHdr/CreDtTm
    - /Document/*/GrpHdr/OrgnlBizQry
    - /Document/*/Rpt/CreDtTm

- name: camt.053
  root: Document
  namespace: urn:iso:std:iso:20022:tech:xsd:camt.053
  class: once
  ignore:
    - /Document/*/GrpHdr/MsgId
    - /Document/*/GrpHdr/CreDtTm
    - /Document/*/GrpHdr/OrgnlBizQry
    - /Document/*/Stmt/CreDtTm

- name: camt.054
  root: Document
  namespace: urn:iso:std:iso:20022:tech:xsd:camt.054
  class: once
  ignore:
    - /Document/*/GrpHdr/MsgId
    - /Document/*/GrpHdr/CreDtTm
    - /Document/*/GrpHdr/OrgnlBizQry
    - /Document/*/Ntfctn/CreDtTm

# A platform that issues a status may give only its role. That is safe, because the key also has a hash of the content.
- name: cdar
  root: CrossDomainAcknowledgementAndResponse
  class: once
  issuer: /*/ExchangedDocument/IssuerTradeParty/GlobalID
    | /*/ExchangedDocument/IssuerTradeParty/ID
    | /*/ExchangedDocument/IssuerTradeParty/Name
    | /*/ExchangedDocument/SenderTradeParty/GlobalID
    | /*/ExchangedDocument/IssuerTradeParty/RoleCode
  number: /*/ExchangedDocument/ID
  ignore: /*/ExchangedDocument/IssueDateTime

# InvoiceClass is no part of the key, so that a copy (CO) meets its original (OO).
# A new signature is no change, but a first one is: it may repair a refused invoice.
- name: facturae
  root: Facturae
  class: money
  issuer: /Facturae/Parties/SellerParty/TaxIdentification/TaxIdentificationNumber
  series:
    - /Facturae/Invoices/Invoice/InvoiceHeader/InvoiceDocumentType
    - /Facturae/Invoices/Invoice/InvoiceHeader/InvoiceSeriesCode
  number: /Facturae/Invoices/Invoice/InvoiceHeader/InvoiceNumber
  date: /Facturae/Invoices/Invoice/InvoiceIssueData/IssueDate
  ignore: [/Facturae/FileHeader/Batch/BatchIdentifier, /Facturae/Signature/*, /Facturae/Signature/@Id]
  accounts:
    - /Facturae/Invoices/Invoice/PaymentDetails/Installment/AccountToBeCredited
    - /Facturae/Invoices/Invoice/PaymentDetails/Installment/AccountToBeDebited
    - /Facturae/FileHeader/FactoringAssignmentData/Assignee
    - /Facturae/FileHeader/FactoringAssignmentData/PaymentDetails/Installment/AccountToBeCredited

# The receiver's address counts, because another one may repair a misrouted invoice.
- name: finvoice
  root: Finvoice
  class: money
  issuer: /Finvoice/SellerPartyDetails/SellerPartyIdentifier
    | /Finvoice/SellerPartyDetails/SellerOrganisationTaxCode
    | /Finvoice/SellerPartyDetails/SellerOrganisationName
  series: /Finvoice/InvoiceDetails/InvoiceTypeCode
  number: /Finvoice/InvoiceDetails/InvoiceNumber
  date: /Finvoice/InvoiceDetails/InvoiceDate
  ignore:
    - /Finvoice/MessageTransmissionDetails/MessageSenderDetails
    - /Finvoice/MessageTransmissionDetails/MessageDetails
  accounts:
    - /Finvoice/EpiDetails/EpiPartyDetails
    - /Finvoice/SellerInformationDetails/SellerAccountDetails
    - /Finvoice/VirtualBankBarcode

- name: ebinterface
  root: Invoice
  namespace: http://www.ebinterface.at/schema/
  class: money
  issuer: /Invoice/Biller/VATIdentificationNumber
    | /Invoice/Biller/InvoiceRecipientsBillerID
    | /Invoice/Biller/Address/Name
  series: /Invoice/@DocumentType
  number: /Invoice/InvoiceNumber
  date: /Invoice/InvoiceDate
  ignore: [/Invoice/@GeneratingSystem, /Invoice/Signature/*, /Invoice/Signature/@Id]
  accounts:
    - /Invoice/PaymentMethod/BeneficiaryAccount
    - /Invoice/PaymentMethod/UniversalBankTransaction/BeneficiaryAccount
    - /Invoice/PaymentMethod/SEPADirectDebit/IBAN
    - /Invoice/PaymentMethod/SEPADirectDebit/CreditorID
