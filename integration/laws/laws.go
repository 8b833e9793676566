// Package laws forwards to [invariants], its new name.
//
// Deprecated: import dedupledger/integration/invariants.
package laws

import (
	"context"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/invariants"
)

// The constants of package invariants.
const (
	ByKey         = invariants.ByKey
	Clean         = invariants.Clean
	DeadLetter    = invariants.DeadLetter
	DefaultWindow = invariants.DefaultWindow
	Duplicates    = invariants.Duplicates
	EDIReceiver   = invariants.EDIReceiver
	EDISender     = invariants.EDISender
	EDIWindow     = invariants.EDIWindow
	NoKey         = invariants.NoKey
	Unreadable    = invariants.Unreadable
)

type (
	// Account is [invariants.Account].
	Account = invariants.Account
	// Emitted is [invariants.Emitted].
	Emitted = invariants.Emitted
	// Fault is [invariants.Fault].
	Fault = invariants.Fault
	// Kind is [invariants.Kind].
	Kind = invariants.Kind
	// Message is [invariants.Message].
	Message = invariants.Message
	// Observation is [invariants.Observation].
	Observation = invariants.Observation
	// Output is [invariants.Output].
	Output = invariants.Output
	// Place is [invariants.Place].
	Place = invariants.Place
	// Position is [invariants.Position].
	Position = invariants.Position
	// Sent is [invariants.Sent].
	Sent = invariants.Sent
	// Tally is [invariants.Tally].
	Tally = invariants.Tally
	// Told is [invariants.Told].
	Told = invariants.Told
	// Want is [invariants.Want].
	Want = invariants.Want
)

// Header calls [invariants.Header].
func Header(r *kgo.Record, name string) string { return invariants.Header(r, name) }

// HoursClose calls [invariants.HoursClose].
func HoursClose(o *Observation) []error { return invariants.HoursClose(o) }

// HoursSum calls [invariants.HoursSum].
func HoursSum(o *Observation, short func(scope string) bool) []error {
	return invariants.HoursSum(o, short)
}

// LawOne calls [invariants.LawOne].
func LawOne(o *Observation) []error { return invariants.LawOne(o) }

// LawTwo calls [invariants.LawTwo].
func LawTwo(o *Observation) []error { return invariants.LawTwo(o) }

// NothingLost calls [invariants.NothingLost].
func NothingLost(o *Observation) []error { return invariants.NothingLost(o) }

// OneFirst calls [invariants.OneFirst].
func OneFirst(told []Told, cleans []Emitted) []error { return invariants.OneFirst(told, cleans) }

// OrderKept calls [invariants.OrderKept].
func OrderKept(o *Observation) []error { return invariants.OrderKept(o) }

// OurHeaders calls [invariants.OurHeaders].
func OurHeaders(o *Observation) []error { return invariants.OurHeaders(o) }

// PositionsClose calls [invariants.PositionsClose].
func PositionsClose(o *Observation) []error { return invariants.PositionsClose(o) }

// ReadCommitted calls [invariants.ReadCommitted].
func ReadCommitted(ctx context.Context, brokers []string, admin *kadm.Client, topics ...string) ([]*kgo.Record, error) {
	return invariants.ReadCommitted(ctx, brokers, admin, topics...)
}

// Repeats calls [invariants.Repeats].
func Repeats(o *Observation) []error { return invariants.Repeats(o) }

// Settled calls [invariants.Settled].
func Settled(ctx context.Context, admin *kadm.Client, topics []string) (kadm.ListedOffsets, error) {
	return invariants.Settled(ctx, admin, topics)
}

// Untouched calls [invariants.Untouched].
func Untouched(o *Observation) []error { return invariants.Untouched(o) }

// Verdicts calls [invariants.Verdicts].
func Verdicts(o *Observation) []error { return invariants.Verdicts(o) }

// CutOrder calls [invariants.CutOrder].
func CutOrder(scope, control string) Message { return invariants.CutOrder(scope, control) }

// Keyed calls [invariants.Keyed].
func Keyed(scope, key string, value []byte) Message { return invariants.Keyed(scope, key, value) }

// Order calls [invariants.Order].
func Order(scope, control string, quantity int) Message {
	return invariants.Order(scope, control, quantity)
}

// PurchaseOrder calls [invariants.PurchaseOrder].
func PurchaseOrder(scope string, control, quantity int) Message {
	return invariants.PurchaseOrder(scope, control, quantity)
}

// NewObservation calls [invariants.NewObservation].
func NewObservation() *Observation { return invariants.NewObservation() }

// OutputOf calls [invariants.OutputOf].
func OutputOf(r *kgo.Record) (*Output, error) { return invariants.OutputOf(r) }

// ParsePlace calls [invariants.ParsePlace].
func ParsePlace(s string) (Place, error) { return invariants.ParsePlace(s) }

// PlaceOf calls [invariants.PlaceOf].
func PlaceOf(r *kgo.Record) Place { return invariants.PlaceOf(r) }
