package rules

import (
	"crypto/sha256"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/doctype"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// linkWithoutBankLines lets replaced rules find a NACHA file behind lines that they did not skip. was
// is the record under those rules, which are set.
//
//	a payroll passes, and the hub moves to key version 8
//	its copy comes behind a $$ADD line, which makes it an unknown file to the old rules
func (k Keyer) linkWithoutBankLines(was *ledger.Keyed, read *reading, set *Set, of topics.Scope, value []byte) {
	if set.active == nil || set.version >= msgkey.Version8 || set.active.version < msgkey.Version8 {
		return
	}

	for _, file := range read.files {
		bare := doctype.WithoutBankLines(file)
		if bare == nil {
			continue
		}

		var readBare reading
		inner := set.keyRecord(&readBare, of, bare, nil)
		if inner.Code != "" || inner.Key == was.Key {
			continue
		}
		if read.hasCompanions { // they may be new, so the record is no mere resend
			inner.CanonicalSHA256 = sha256.Sum256(value)
		}
		k.addOlder(&inner, &readBare, of, bare, nil)
		addLookups(was, inner)
	}
}

// addLookups lets a record also find the rows that other would.
func addLookups(keyed *ledger.Keyed, other ledger.Keyed) {
	if keyed.Code != "" {
		*keyed = other
		return
	}

	for lookup := other.Previous; lookup != nil; lookup = lookup.Previous {
		lookLast(keyed, new(*lookup))
	}
	lookLast(keyed, &other)
}

// noteFiles keeps what linkWithoutBankLines needs of a record that holds at most one document.
func (r *reading) noteFiles(c *content) {
	if c.opened.Several || c.opened.Code != "" {
		return
	}
	r.files = c.opened.Files
	r.hasCompanions = len(r.files) > 1 || len(c.opened.Supplements) > 0
}
