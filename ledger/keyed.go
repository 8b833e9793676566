package ledger

// OnDrift is a flow's treatment of a known key with a different payload.
type OnDrift uint8

// The values of on_drift.
const (
	DriftReview OnDrift = iota // to duplicates, with a review item
	DriftDrop                  // to duplicates, without one
	DriftPass                  // each new payload to clean once, as a correction

	// DriftDeclared is for a document that calls itself a change. A new payload passes as under
	// DriftPass, and a change back goes to review. No setting has this value.
	DriftDeclared
	// DriftReport is DriftReview for a report of a state, where other content is another document.
	DriftReport
)

// Passes reports whether a new payload goes to clean as a correction.
func (o OnDrift) Passes() bool { return o == DriftPass || o == DriftDeclared }

// Keyed is the result of applying a flow's key rules to a record.
type Keyed struct {
	Key  Key
	Code string // reason code where no key was found; Key is zero then

	// Unkeyed lets the record pass although Code is set (on_missing_key: pass). Key then has
	// a scope and a window, and the filter completes it with UnkeyedKey.
	Unkeyed bool

	// Aliases are the record's other canonical keys. They share Key's scope and window.
	Aliases []string

	// HashMode, CanonicalSHA256, HashRevised, InsertedRow and the positions are as in Registration.
	HashRevised     bool
	HashMode        string
	CanonicalSHA256 [32]byte
	InsertedRow     uint64
	LogPosition     uint64
	SharedPosition  uint64

	// Observe sends records to the clean topic whatever their verdict (mode: observe).
	Observe bool
	// Both accepts the record in an API-fed scope (entry: both).
	Both bool
	// NoPayload omits the value in the duplicates topic (payload: none).
	NoPayload bool
	// OnDrift says what becomes of the record if its key is known with another payload.
	OnDrift OnDrift
	// RecordClock measures the window by the records' timestamps (window_clock: record).
	RecordClock bool

	// Facts say what the record is. Its look-ups in Previous may have none.
	Facts Facts

	// KeyGlobs are the key globs of changed rules that the record matches; see decode.EarlierRules.
	KeyGlobs []string

	// Previous has other keys, which the record takes if they are live: its sender's ID, the
	// documents in its batch, or its keys under earlier rules. It may have a Previous of its own.
	Previous *Keyed
	// IfAnswered has the keys of an empty file's contents, should the answer for its feed deliver it.
	IfAnswered *Keyed
	// Document is as in Registration.
	Document Document

	// By and OtherMode say when a Previous is live, as in Lookup.
	By        LookupKind
	OtherMode bool
	// Fallback lets a Previous count only if the record's own key has no row.
	Fallback bool
}
