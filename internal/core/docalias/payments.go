package docalias

import (
	"slices"
	"strings"
)

// paymentTypes are the built-in types whose receiver moves money, and does so again for a changed copy.
var paymentTypes = []string{"nacha", "pain.001", "pain.008", "PAYMUL", "PAYORD", "PAYEXT", "DIRDEB", "EUPEXR", "820"}

// OrdersPayments reports whether a built-in type does. A subtype may follow its name, as in a key.
func OrdersPayments(documentType string) bool {
	name, _, _ := strings.Cut(documentType, ":")
	return slices.Contains(paymentTypes, name)
}
