<FatturaElettronica><FatturaElettronicaHeader><CedentePrestatore><DatiAnagrafici>
<IdFiscaleIVA><IdPaese>IT</IdPaese><IdCodice>09990001230</IdCodice></IdFiscaleIVA>
</DatiAnagrafici></CedentePrestatore></FatturaElettronicaHeader>
<FatturaElettronicaBody><DatiGenerali><DatiGeneraliDocumento>
<TipoDocumento>TD01</TipoDocumento><Data>2026-11-02</Data><Numero>R1</Numero>
</DatiGeneraliDocumento></DatiGenerali>
<DatiPagamento><DettaglioPagamento><IBAN>A</IBAN></DettaglioPagamento></DatiPagamento>
</FatturaElettronicaBody></FatturaElettronica>
