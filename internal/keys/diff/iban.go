package diff

import (
	"slices"

	"dedupledger/internal/keys/account"
)

const minIBAN = account.MinIBAN

func ibans(text string) []string { return account.IBANs(text) }

func isLetter(c byte) bool { return 'a' <= c|0x20 && c|0x20 <= 'z' }
func isDigit(c byte) bool  { return '0' <= c && c <= '9' }

func accountsIn(text string) []string {
	all := ibans(text)
	for _, number := range account.Labelled(text) {
		all = append(all, compact(number))
	}
	return all
}

// accountsOf returns a document's distinct IBANs, sorted.
func accountsOf(root *node) (all []string) {
	var walk func(n *node)
	walk = func(n *node) {
		all = append(all, ibans(n.value)...)
		for _, c := range n.children {
			walk(c)
		}
	}
	walk(root)
	slices.Sort(all)
	return slices.Compact(all)
}
