package ledger

// AtQuery asks what was recorded of the record or the call at a place. Where a topic's
// name has been that of several, one after the other, it is what was recorded of each.
//
// What waits or has waited for a person, DRIFT and INVALID, is found by its place. No
// index has the places of the others, which are nearly all: with a Key they are found by
// that; without, and where nothing waits or has waited, they are looked for between the
// dates, as long as there is time.
type AtQuery struct {
	Tenants Tenants
	Place   RecordAddress // Text is not looked at
	// Keys of the record, in their ledger scope, where somebody knows them.
	Keys []Key
	// Span is where a record without Keys is looked for; zero as always.
	Span
}

// At is what was recorded at a place, oldest first.
type At struct {
	Rows      []Found    // that it registered
	Sightings []Sighting // of it
	// Searched is what was looked through for a record without keys; else it is zero.
	// Unfinished: the time was up before the end of it, so that there may be more.
	Searched   Span
	Unfinished bool
}
