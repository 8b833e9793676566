package ledger

import "time"

// Rules are the active key rules as the ledger stores them.
type Rules struct {
	Fingerprint string // "" where no rules are active yet
	Text        []byte // the rules as JSON; nil if not stored
	Since       time.Time
	Empty       bool // no rules, and the ledger has no keys
}

// LiveKeys counts live rows, without aliases, by ledger scope, flow and key scheme.
type LiveKeys struct {
	Scope  string // ledger scope
	Flow   string // the registering flow
	Scheme string // key prefix, such as edifact
	Count  int64
}
