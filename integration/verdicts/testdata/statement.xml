<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.053.001.08">
  <BkToCstmrStmt>
    <GrpHdr><MsgId>M-${message=1}</MsgId><CreDtTm>2026-11-02T06:00:00</CreDtTm></GrpHdr>
    <Stmt><Id>S-211</Id><StmtPgntn><PgNb>${page=1}</PgNb></StmtPgntn></Stmt>
  </BkToCstmrStmt>
</Document>
