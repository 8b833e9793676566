<?xml version="1.0" ?>
<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.052.001.08">
  <BkToCstmrAcctRpt>
    <GrpHdr>
      <MsgId>M-09:30</MsgId>
      <CreDtTm>2026-11-02T09:30:00</CreDtTm>
    </GrpHdr>
    <Rpt>
      <Id>S-1</Id>
      <CreDtTm>2026-11-02T09:30:00</CreDtTm>
      <Ntry>
        <Amt>119.00</Amt>
      </Ntry>
    </Rpt>
  </BkToCstmrAcctRpt>
</Document>
