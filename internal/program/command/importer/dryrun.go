package importer

import (
	"encoding/binary"
	"fmt"
	"strings"

	"dedupledger/ledger"
)

// maxRepeats limits the keys a dry run tracks, at about 40 bytes each.
const maxRepeats = 20_000_000

// repeats tracks the keys a dry run would have imported, mapping key digests to payload
// hash prefixes. With 20 million keys, one file in 100,000 has a digest collision, which
// puts a count off by one.
type repeats struct {
	hashes map[int64]uint64
	full   bool
}

// look corrects a dry run's result for keys that an earlier line would have imported.
func (r *repeats) look(l *ledger.ImportLine, s ledger.Imported) ledger.Imported {
	if s != ledger.Entered && s != ledger.Known && s != ledger.KnownOtherHash {
		return s
	}
	digest, hash := l.Key.Digest(), binary.BigEndian.Uint64(l.PayloadSHA256[:8])
	was, met := r.hashes[digest]
	switch {
	case met && was == hash:
		return ledger.Known
	case met:
		return ledger.KnownOtherHash
	case s != ledger.Entered:
		return s
	case len(r.hashes) >= maxRepeats:
		r.full = true
		return s
	case r.hashes == nil:
		r.hashes = map[int64]uint64{}
	}
	r.hashes[digest] = hash
	return s
}

// kept sanitizes and truncates a file name for storage in the ledger.
func kept(name string) string {
	name = strings.ReplaceAll(strings.ToValidUTF8(name, "?"), "\x00", "?")
	return fmt.Sprintf("%.*s", maxNameLength, name)
}
