package rules

import (
	"crypto/sha256"
	"slices"
	"strings"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/decode"
	"dedupledger/internal/keys/doctype"
	"dedupledger/internal/keys/feed"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// These marks stand among the key globs for the records that a key version may read differently from
// the one before. They match no key: such a record names them itself. Ledgers store them.
const (
	ChangedByVersion7  = "key version 7"
	ChangedByVersion8  = "key version 8"
	ChangedByVersion9  = "key version 9"
	ChangedByVersion10 = "key version 10"
)

// versionMarks returns the marks, oldest first. A record with one of them also needs all before it.
func versionMarks() []string {
	return []string{ChangedByVersion7, ChangedByVersion8, ChangedByVersion9, ChangedByVersion10}
}

// IsVersionMark tells those marks from the glob of a rule.
func IsVersionMark(keyGlob string) bool { return slices.Contains(versionMarks(), keyGlob) }

// markOfMove returns the mark of the records that must be looked up after a move between key versions.
// It returns "" if the version stays, or if all records must be.
func markOfMove(from, to msgkey.Version) string {
	if from >= to || from < msgkey.Version6 {
		return ""
	}
	return versionMarks()[from-msgkey.Version6]
}

// noteVersionChanges gives a record its marks.
func (f *Flow) noteVersionChanges(keyed *ledger.Keyed, m *msgkey.Message, c *content) {
	if f.set.version >= msgkey.Version10 && readOtherwiseByVersion9(keyed, m) {
		keyed.KeyGlobs = append(keyed.KeyGlobs, versionMarks()...)
		return
	}
	if m.RekeyedBy() == msgkey.Version9 || c.opened.HasLinks && f.set.version >= msgkey.Version9 {
		keyed.KeyGlobs = append(keyed.KeyGlobs, ChangedByVersion7, ChangedByVersion8, ChangedByVersion9)
		return
	}
	if !f.ownKeys || f.set.version < msgkey.Version7 || readAsByVersion6(&keyed.Facts) {
		return
	}
	keyed.KeyGlobs = append(keyed.KeyGlobs, ChangedByVersion7)

	if f.set.version >= msgkey.Version8 && c.holdsNACHA() {
		keyed.KeyGlobs = append(keyed.KeyGlobs, ChangedByVersion8)
	}
}

// readOtherwiseByVersion9 reports whether a record may have had another key or transport ID. A report
// that the channels now share looks for its old key by itself.
func readOtherwiseByVersion9(keyed *ledger.Keyed, m *msgkey.Message) bool {
	isMail := strings.HasPrefix(keyed.Document.Envelope, feed.MailPrefix)
	return m.RekeyedBy() == msgkey.Version10 || keyed.Facts.Type == msgkey.Roster || isMail
}

// narrowToResends lets the row of a roster from before key version 10 hold only identical bytes. was is a
// record under the replaced rules s. It reports false if that is no such roster.
//
//	the full roster A passes under version 9, and then B
//	the hub moves, and A comes under a new control number. It must pass, although it has the old row's hash
func (s *Set) narrowToResends(was *ledger.Keyed, topic string, of topics.Scope, value []byte, header split.Lookup) bool {
	if !s.precedes(msgkey.Version10) || was.Facts.Type != msgkey.Roster {
		return false
	}
	today := s.active.keyRecord(&reading{topic: topic, noHash: true}, of, value, header)
	if today.Code != "" || docalias.Is(today.Key.Key) || slices.ContainsFunc(today.Aliases, docalias.Is) {
		return false
	}

	was.HashMode = ledger.HashRaw
	was.CanonicalSHA256 = [sha256.Size]byte{}
	was.Observe = today.Observe // s has the mode of its own time
	return true
}

// linkMailTransfer lets a mail be retried under the transfer ID that it had before key version 10.
func (s *Set) linkMailTransfer(was *ledger.Keyed) {
	if s.precedes(msgkey.Version10) && strings.HasPrefix(was.Document.Envelope, transferPrefix) {
		lookFirst(was, asFallback(*was))
	}
}

// precedes reports whether s are replaced rules from before a key version that the ledger has reached.
func (s *Set) precedes(v msgkey.Version) bool { return s.version < v && s.active.version >= v }

// readAsByVersion6 reports whether a record is a bare document that all versions since 6 key and hash alike.
func readAsByVersion6(facts *ledger.Facts) bool {
	switch facts.Format {
	case msgkey.EDIFACT, msgkey.X12:
		return len(facts.Wrappers) == 0
	case msgkey.UBL, msgkey.CII:
		return len(facts.Wrappers) == 0 || slices.Equal(facts.Wrappers, []string{"sbdh"})
	}
	return false
}

// holdsNACHA reports whether a record is a NACHA file, or a package with one.
func (c *content) holdsNACHA() bool {
	if isPackage := len(c.opened.Wrappers) > 0; isPackage {
		return slices.ContainsFunc(c.opened.Items, func(it container.Item) bool { return doctype.IsNACHA(it.Content) })
	}
	return c.Type == doctype.NACHA || c.unnumbered.name == doctype.NACHA || c.damage == msgkey.NACHANoTrailer
}

// EarlierAt returns the replaced rules of an older key version under which a scope may have live rows.
func (k Keyer) EarlierAt(v msgkey.Version, of topics.Scope) (all []*decode.EarlierRules) {
	if v >= k.Version() {
		return nil
	}
	for _, earlier := range k.EarlierRulesOf(of.String()) {
		if before, ours := earlier.Keyer.(Keyer); ours && before.Version() == v {
			all = append(all, earlier)
		}
	}
	return all
}

// CutWithPairsOfVersion7 is Cut, except that the chosen parts get the files that key version 7 gave them.
func (f *Flow) CutWithPairsOfVersion7(value []byte, header split.Lookup, chosen func(part int) bool) *split.Batch {
	return f.cutter().WithPairsOfVersion7(chosen).Cut(value, header, f.with.Lenient).Batch
}
