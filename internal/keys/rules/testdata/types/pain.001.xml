<?xml version="1.0" ?>
<Document xmlns="urn:iso:std:iso:20022:tech:xsd:pain.001.001.08">
  <CstmrCdtTrfInitn>
    <GrpHdr>
      <MsgId>RUN-41</MsgId>
      <CreDtTm>2026-11-02T09:30:00</CreDtTm>
      <InitgPty>
        <Nm>TARN</Nm>
      </InitgPty>
    </GrpHdr>
    <PmtInf>
      <PmtInfId>RUN-41-1</PmtInfId>
      <CdtTrfTxInf>
        <InstdAmt>119.00</InstdAmt>
        <CdtrAcct>
          <Id>
            <IBAN>DE57999999990000041001</IBAN>
          </Id>
        </CdtrAcct>
      </CdtTrfTxInf>
    </PmtInf>
  </CstmrCdtTrfInitn>
</Document>
