<?xml version="1.0" ?>
<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.054.001.08">
  <BkToCstmrDbtCdtNtfctn>
    <GrpHdr>
      <MsgId>M-09:30</MsgId>
      <CreDtTm>2026-11-02T09:30:00</CreDtTm>
      <OrgnlBizQry>
        <MsgId>Q-09:30</MsgId>
      </OrgnlBizQry>
    </GrpHdr>
    <Ntfctn>
      <Id>S-1</Id>
      <CreDtTm>2026-11-02T09:30:00</CreDtTm>
      <Ntry>
        <Amt>119.00</Amt>
      </Ntry>
    </Ntfctn>
  </BkToCstmrDbtCdtNtfctn>
</Document>
