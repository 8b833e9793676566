package integration

import (
	"dedupledger/integration/invariants"

	"github.com/twmb/franz-go/pkg/kgo"
)

// What the tests send and see, by the names they have in the checker.
type (
	message     = invariants.Message
	want        = invariants.Want
	sent        = invariants.Sent
	place       = invariants.Place
	output      = invariants.Output
	observation = invariants.Observation
	position    = invariants.Position
)

const (
	byKey         = invariants.ByKey
	noKey         = invariants.NoKey
	ediWindow     = invariants.EDIWindow
	defaultWindow = invariants.DefaultWindow
	unreadable    = invariants.Unreadable
)

func order(scope, control string, quantity int) message {
	return invariants.Order(scope, control, quantity)
}
func cutOrder(scope, control string) message { return invariants.CutOrder(scope, control) }

func purchaseOrder(scope string, control, quantity int) message {
	return invariants.PurchaseOrder(scope, control, quantity)
}

func keyed(scope, key string, value []byte) message { return invariants.Keyed(scope, key, value) }
func header(r *kgo.Record, name string) string      { return invariants.Header(r, name) }
