package msgkey

import (
	"cmp"
	"slices"
)

// zugferd1Root is the root element of ZUGFeRD 1, which has CII's fields under older names.
const zugferd1Root = "CrossIndustryDocument"

var zugferd1Names = map[string]string{
	ciiRootSpace:                     "urn:ferd:CrossIndustryDocument:invoice:1p0",
	ciiAggregate:                     "urn:un:unece:uncefact:data:standard:ReusableAggregateBusinessInformationEntity:12",
	ciiUnqualified:                   "urn:un:unece:uncefact:data:standard:UnqualifiedDataType:15",
	"CrossIndustryInvoice":           zugferd1Root,
	"ExchangedDocumentContext":       "SpecifiedExchangedDocumentContext",
	"ExchangedDocument":              "HeaderExchangedDocument",
	"SupplyChainTradeTransaction":    "SpecifiedSupplyChainTradeTransaction",
	"ApplicableHeaderTradeAgreement": "ApplicableSupplyChainTradeAgreement",
}

// ciiDialect returns steps, renamed if the root element is that of ZUGFeRD 1.
func ciiDialect(root []byte, steps []step) []step {
	if string(root) != zugferd1Root {
		return steps
	}
	steps = slices.Clone(steps)
	for i := range steps {
		s := &steps[i]
		s.space, s.local = cmp.Or(zugferd1Names[s.space], s.space), cmp.Or(zugferd1Names[s.local], s.local)
	}
	return steps
}
