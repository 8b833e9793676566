package invariants

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"dedupledger/internal/core/docalias"
)

// DocumentKey is the key that preset: hub gives the Order with this control reference, in any envelope.
func DocumentKey(control string) string {
	return docalias.Prefix + EDISender + ":14/" + EDIReceiver + ":14/ORDERS/PO" + control + "//any@" + EDIReceiver
}

// OrderChange is an ORDCHG for an Order. The preset delivers it as a version of that order.
func OrderChange(scope, control string, quantity int) Message {
	m := Order(scope, control, quantity)
	m.Value = []byte(strings.NewReplacer("+ORDERS:", "+ORDCHG:", "BGM+220+PO"+control+"+9", "BGM+230+PO"+control+"+4").Replace(string(m.Value)))
	m.Want.Pass = true
	return m
}

// Batch puts the values of orders and order changes into one interchange. parts are what the split
// stage must make of it.
func Batch(control string, orders ...[]byte) (file []byte, parts [][]byte) {
	head, _, _ := bytes.Cut(edifactOrders(control, 0), []byte("UNH+"))
	trailer := func(n int) []byte { return fmt.Appendf(nil, "UNZ+%d+%s'\n", n, control) }
	file = slices.Clone(head)
	for i, order := range orders {
		_, body, _ := bytes.Cut(order, []byte("UNH+1+"))
		body, _, _ = bytes.Cut(body, []byte("UNT+"))
		message := fmt.Appendf(nil, "UNH+%[1]d+%[2]sUNT+10+%[1]d'\n", i+1, body)
		file, parts = append(file, message...), append(parts, slices.Concat(head, message, trailer(1)))
	}
	return append(file, trailer(len(orders))...), parts
}

// Renumbered is the value of an order or order change under another control reference.
func Renumbered(order []byte, control string) []byte {
	file, _ := Batch(control, order)
	return file
}
