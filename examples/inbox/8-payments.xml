<?xml version="1.0" encoding="UTF-8"?>
<Document xmlns="urn:iso:std:iso:20022:tech:xsd:pain.001.001.09">
  <CstmrCdtTrfInitn>
    <GrpHdr>
      <MsgId>PAY-12</MsgId>
      <CreDtTm>2026-11-09T08:00:00</CreDtTm>
      <NbOfTxs>1</NbOfTxs>
      <InitgPty><Nm>ACME</Nm></InitgPty>
    </GrpHdr>
    <PmtInf>
      <PmtInfId>PAY-12-1</PmtInfId>
      <PmtMtd>TRF</PmtMtd>
      <ReqdExctnDt><Dt>2026-11-10</Dt></ReqdExctnDt>
      <Dbtr><Nm>ACME</Nm></Dbtr>
      <DbtrAcct><Id><Othr><Id>4711</Id></Othr></Id></DbtrAcct>
      <DbtrAgt><FinInstnId><Othr><Id>NOTPROVIDED</Id></Othr></FinInstnId></DbtrAgt>
      <CdtTrfTxInf>
        <PmtId><EndToEndId>RE-16</EndToEndId></PmtId>
        <Amt><InstdAmt Ccy="EUR">238.00</InstdAmt></Amt>
        <Cdtr><Nm>Globex</Nm></Cdtr>
        <CdtrAcct><Id><IBAN>DE73999999990000001234</IBAN></Id></CdtrAcct>
      </CdtTrfTxInf>
    </PmtInf>
  </CstmrCdtTrfInitn>
</Document>
