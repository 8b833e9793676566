<?xml version="1.0" ?>
<Finvoice>
  <MessageTransmissionDetails>
    <MessageDetails>
      <MessageTimeStamp>2026-11-02T09:30:00</MessageTimeStamp>
    </MessageDetails>
  </MessageTransmissionDetails>
  <SellerPartyDetails>
    <SellerPartyIdentifier>9990001-1</SellerPartyIdentifier>
  </SellerPartyDetails>
  <InvoiceDetails>
    <InvoiceTypeCode>INV01</InvoiceTypeCode>
    <InvoiceNumber>7</InvoiceNumber>
    <InvoiceDate>20261102</InvoiceDate>
    <InvoiceTotalVatIncludedAmount>119.00</InvoiceTotalVatIncludedAmount>
  </InvoiceDetails>
</Finvoice>
