<?xml version="1.0" ?>
<Invoice xmlns="http://www.ebinterface.at/schema/6p1/" DocumentType="Invoice" GeneratingSystem="run 09:30">
  <InvoiceNumber>7</InvoiceNumber>
  <InvoiceDate>2026-11-02</InvoiceDate>
  <Biller>
    <VATIdentificationNumber>ATU99900011</VATIdentificationNumber>
  </Biller>
  <PayableAmount>119.00</PayableAmount>
</Invoice>
