package rules

import (
	"slices"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/doctype"
)

// OrdersPayments reports whether a payload has a file that does, in any wrapper and under any key.
func OrdersPayments(reader container.Reader, payload []byte) bool {
	return slices.ContainsFunc(reader.Inspect(payload, nil).Items, func(it container.Item) bool {
		if format := msgkey.Sniff(it.Content); format == msgkey.FormatEDIFACT || format == msgkey.FormatX12 {
			return docalias.OrdersPayments(messageType(it.Content))
		}
		if d := reader.Types().Read(it.Content); d != nil && d.Type.OrdersPayments() {
			return true
		}
		return doctype.IsPayment(it.Content)
	})
}
