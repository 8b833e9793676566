<?xml version="1.0" ?>
<CrossDomainAcknowledgementAndResponse>
  <ExchangedDocument>
    <ID>ST-1</ID>
    <IssueDateTime>
      <DateTimeString>2026-11-02T09:30:00</DateTimeString>
    </IssueDateTime>
    <IssuerTradeParty>
      <GlobalID>999000222</GlobalID>
    </IssuerTradeParty>
  </ExchangedDocument>
  <AcknowledgementDocument>
    <ValueAmount>119.00</ValueAmount>
  </AcknowledgementDocument>
</CrossDomainAcknowledgementAndResponse>
