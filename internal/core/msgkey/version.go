package msgkey

import "bytes"

// Version selects the extraction rules. The keys of a released version never change,
// because ledgers store them.
type Version int

// The versions. README.md lists their differences.
const (
	Version1  Version = 1
	Version2  Version = 2
	Version3  Version = 3
	Version4  Version = 4
	Version5  Version = 5
	Version6  Version = 6
	Version7  Version = 7
	Version8  Version = 8
	Version9  Version = 9
	Version10 Version = 10
)

// CurrentVersion returns the version of new ledgers, which changes between releases. To make keys
// for an existing ledger, name its version instead.
func CurrentVersion() Version { return Version10 }

// Sellers returns the version's default order of seller identifiers.
func (v Version) Sellers() []Seller {
	if v < Version2 {
		return DefaultSellers()
	}
	return append(DefaultSellers(), SellerTax)
}

func (s *settings) v2() bool { return s.Version >= Version2 }

func (s *settings) v3() bool { return s.Version >= Version3 }

func (s *settings) v4() bool { return s.Version >= Version4 }

func (s *settings) v5() bool { return s.Version >= Version5 }

func (s *settings) v9() bool { return s.Version >= Version9 }

func (s *settings) v10() bool { return s.Version >= Version10 }

// prepare cleans a value and detects its format.
func (s *settings) prepare(value []byte) payload {
	switch {
	case s.v3():
		return detect3(value)
	case s.v2():
		return detect(value)
	}
	return clean(value)
}

// endsChain reports whether the code of an extractor that recognized its format means
// that the payload is broken. A later extractor must not accept it then: the repaired
// copy would get another key and pass as well.
func (s *settings) endsChain(code Code, p *payload) bool {
	if code == HeaderBinaryKey { // a later extractor would not know the copies that have passed under this header
		return true
	}
	if !s.v2() {
		return false
	}
	switch code { //nolint:exhaustive // the other codes are decided by their format
	case EDIFACTInteractive, EDIFACTEncoding, X12Encoding, IDocMissingNumber, VDAMissingNumber:
		return false // valid, but without a readable key
	case XMLNotWellFormed:
		return p.root != nil || bytes.HasPrefix(p.data, []byte("<?xml")) // not any text that starts with <
	case AS4BadMultipart:
		return bytes.Contains(p.data, []byte(ebms)) // not any text that starts with --
	case XMLTooDeep, XMLRepeatedPath, JSONNotJSON, JSONDuplicateMember, AS4MultipleUserMessages, CENotJSON, CEBatchUnsupported:
		return true
	}
	x, known := byScheme[code.format()]
	return known && x.onError == endChain
}
