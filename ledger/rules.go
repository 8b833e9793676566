package ledger

import "time"

// Rules are the active key rules as the ledger stores them.
type Rules struct {
	Fingerprint string // "" where no rules are active yet
	Text        []byte // the rules as JSON; nil if not stored
	Since       time.Time
	Empty       bool // no rules, and the ledger has no keys
}

// Usage is what a change of key rules can affect.
type Usage struct {
	At     time.Time
	Expiry time.Time // when every existing row has expired
	Topics []string  // the raw topics that a filter has started
	Scopes []string  // the ledger scopes that have ever had a key
	// Fingerprints are those of all rules that activations have stored or replaced. It is nil during an activation.
	Fingerprints []string
	// Incomplete is set while a recovery may still bring the keys of further scopes.
	Incomplete bool
	// Emptied is set if a restore has lost all positions, and receipts have brought the rules back.
	Emptied bool
}

// LiveKeys counts live rows, without aliases, by ledger scope, flow, key scheme and raw topic.
type LiveKeys struct {
	Scope  string // ledger scope
	Flow   string // the registering flow
	Scheme string // key prefix, such as edifact
	Topic  string // "" for the keys of the API and of imports
	Count  int64
}
