<!-- transmission ${control=1} -->
<${type=Order} xmlns="urn:oasis:names:specification:ubl:schema:xsd:${type=Order}-2"
  xmlns:a="urn:oasis:names:specification:ubl:schema:xsd:CommonAggregateComponents-2"
  xmlns:b="urn:oasis:names:specification:ubl:schema:xsd:CommonBasicComponents-2">
  <b:ID>${number=A}</b:ID><b:IssueDate>${date=2026-11-02}</b:IssueDate>${more=}<b:Note>${note=20}</b:Note>
  <a:OrderReference><b:ID>${order=}</b:ID></a:OrderReference>
  <a:${role=BuyerCustomer}Party><a:Party><b:EndpointID schemeID="0088">1</b:EndpointID></a:Party></a:${role=BuyerCustomer}Party>
</${type=Order}>
