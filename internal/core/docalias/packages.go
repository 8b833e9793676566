package docalias

// Package describes a numbered document that came with something else, from key version 7. Each field
// has the first 64 bits of a hash, or 0 if there is nothing of its kind. Hashes are compared only
// among the copies of one document, so that is enough.
//
// The fields can be read from the stored hash. So every row, event and release tells what its
// package held, and recovery needs nothing more. dedup_covers is the counterpart in SQL.
type Package struct {
	Document    uint64 // of the hash that it has alone
	SecondForm  uint64 // likewise, of its Factur-X PDF
	Attachments uint64
	Accounts    uint64 // the bank accounts that only the mail's text names
}

const wordBytes = 8

// Word returns the first 64 bits of a hash, and 0 for none.
func Word(hash []byte) (word uint64) {
	for _, c := range hash[:min(len(hash), wordBytes)] {
		word = word<<8 | uint64(c)
	}
	return word
}

// Hash returns the canonical hash. Its first word depends on all fields, because some readers look no further.
func (p Package) Hash() (hash [32]byte) {
	p.Attachments &^= 0xFF // see MayBePackage
	all := p.Document ^ p.SecondForm ^ p.Attachments ^ p.Accounts
	for n, word := range [...]uint64{all, p.Document, p.SecondForm, p.Attachments} {
		for i := range wordBytes {
			hash[n*wordBytes+i] = byte(word >> (56 - 8*i) & 0xFF)
		}
	}
	return hash
}

// MayBePackage is true for the hash of every Package, and false for most others.
func MayBePackage(hash [32]byte) bool { return hash[len(hash)-1] == 0 }

// packageOf gives random fields for the hash of a bare document.
func packageOf(hash [32]byte) Package {
	p := Package{Document: Word(hash[wordBytes:]), SecondForm: Word(hash[2*wordBytes:]), Attachments: Word(hash[3*wordBytes:])}
	p.Accounts = Word(hash[:]) ^ p.Document ^ p.SecondForm ^ p.Attachments
	return p
}

// Covers reports whether a copy adds nothing to a delivered package, by their canonical hashes. The
// copy has one or both forms of the document, and of all else the same or nothing. It is false for
// an equal copy, which has its own rules.
func Covers(delivered, resent [32]byte) bool {
	if !MayBePackage(delivered) || delivered == resent {
		return false
	}

	had, has := packageOf(delivered), packageOf(resent)
	isForm := func(word uint64) bool { return word != 0 && (word == had.Document || word == had.SecondForm) }
	if isForm(Word(resent[:])) { // it is bare
		return true
	}

	sameOrNone := func(word, before uint64) bool { return word == 0 || word == before }
	return isForm(has.Document) && sameOrNone(has.SecondForm, had.SecondForm) &&
		sameOrNone(has.Attachments, had.Attachments) && sameOrNone(has.Accounts, had.Accounts)
}
