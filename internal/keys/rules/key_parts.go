package rules

import (
	"slices"
	"strconv"
	"strings"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Splits reports whether the split stage cuts the flow's batches. Under another message_level,
// their parts would share a key.
func (f *Flow) Splits() bool { return f.with.EDIFACTMessages && f.Entry != EntryAPI }

// partKey adds a part's number to a key from the record's headers or key, which all parts of a
// file share. It returns any other key as it is.
func (f *Flow) partKey(found *msgkey.Found, m *msgkey.Message) string {
	switch found.Extractor {
	case msgkey.EDIFACT, msgkey.X12, msgkey.Document, msgkey.Content, msgkey.JSON:
		return found.Key
	}
	if m.Header == nil {
		return found.Key
	}
	part, _ := split.PositionOf(m.Header)
	if part == 0 || f.isMembersOwn(found, m.Header) {
		return found.Key
	}
	return withPart(f.with.Version, withPart(f.with.Version, found.Key, split.Number(m.Header, split.HeaderParent)), part)
}

// isMembersOwn reports whether a key comes from the content of a package's member, or of a packet's
// IDoc. Only from key version 6 does the stage make such parts, but replaced rules see them too.
func (f *Flow) isMembersOwn(found *msgkey.Found, header split.Lookup) bool {
	_, staged := header(split.HeaderOrigin, 0)
	mayBeMember := staged || f.opensPackages()
	return mayBeMember && slices.Contains(msgkey.Sniffed(), found.Extractor)
}

// withPart adds a number other than 0. Not every scheme has room for another field. Such a key
// moves under hdr, where a search finds it.
func withPart(v msgkey.Version, key string, n int) string {
	if n > 0 {
		key, _ = v.Explicit([]byte(key + "/part:" + strconv.Itoa(n)))
	}
	return key
}

// numberRepeats keeps apart the parts whose envelopes are equal, as under a constant ST02.
func (s *Set) numberRepeats(keyed *ledger.Keyed, header split.Lookup) {
	number := func(key *string) {
		if strings.HasPrefix(*key, msgkey.EDIFACT+":") || strings.HasPrefix(*key, msgkey.X12+":") {
			*key = withPart(s.version, *key, split.Number(header, split.HeaderRepeat))
		}
	}
	for ; keyed != nil && header != nil; keyed = keyed.Previous {
		number(&keyed.Key.Key)
		for i := range keyed.Aliases {
			number(&keyed.Aliases[i])
		}
	}
}

// refusal returns the reason for which the split stage has refused a record, or "".
func refusal(header split.Lookup) string {
	if header == nil {
		return ""
	}
	code, found := header(split.HeaderRefused, 0)
	if !found {
		return ""
	}
	isKnown := slices.Contains(split.Codes(), string(code)) || slices.Contains(msgkey.Codes(), msgkey.Code(code))
	if !isKnown {
		return ""
	}
	return string(code)
}

// refused is the result for such a record. A rejected file may be only a notice, which
// observe mode must not deliver.
func (f *Flow) refused(code string) ledger.Keyed {
	return ledger.Keyed{Code: code, HashMode: ledger.HashRaw, Observe: f.Observes() && code != split.CodeRejected}
}

// NamesBatch reports whether a key stands for several documents.
func NamesBatch(key string) bool {
	return docalias.IsBatch(key)
}

// WholeKey is Key without the keys of a batch's single documents, and without its costly hash.
func (k Keyer) WholeKey(s topics.Scope, value []byte, header split.Lookup) ledger.Keyed {
	read := reading{noHash: true}
	keyed := k.set.inUse().keyRecord(&read, s, value, header)
	k.addOlder(&keyed, &read, s, value, header)
	return keyed
}

// documentsOf reads all that it can of a batch, in the wrappers that the flow's key version opens.
func (f *Flow) documentsOf(value []byte) *split.Batch {
	if f.opensPackages() {
		return container.Frozen().Batch(value)
	}
	return container.CutEDI(value, nil, true).Batch
}

// maxLinked bounds the look-ups for one unsplit batch.
const maxLinked = 200

// linkDocuments makes an unsplit batch DRIFT if one of its documents has passed as a part. Each is
// looked up. A record has room for only two aliases, so only the first is also registered, which
// finds a part in the same chunk. From key version 10, a hub with the preset and the stage refuses the batch.
func (s *Set) linkDocuments(keyed *ledger.Keyed, of topics.Scope, value []byte, header split.Lookup) {
	at := slices.IndexFunc(keyed.Aliases, NamesBatch)
	if s.preset.Hub && NamesBatch(keyed.Key.Key) {
		at = slices.IndexFunc(keyed.Aliases, ledger.NamesEnvelope)
	}
	if at < 0 || s.version < msgkey.Version4 {
		return
	}
	flow, _ := s.flowOf([]byte(of.String()))
	if !flow.Splits() {
		return
	}
	n := 0
	for part := range flow.documentsOf(value).Documents() {
		if n++; n > maxLinked {
			return
		}
		own := s.key(of, part, header)
		keys := slices.Concat(own.Aliases, []string{own.Key.Key})
		i := slices.IndexFunc(keys, docalias.Is)
		if i < 0 || own.OnDrift == ledger.DriftDeclared { // a change is meant to have a known number
			continue
		}
		hasRoom := len(keyed.Aliases) < ledger.MaxAliases
		inSameScope := !s.preset.Hub || own.Key.Scope == keyed.Key.Scope
		if hasRoom && inSameScope && keyed.OnDrift == ledger.DriftReview {
			keyed.Aliases = append(keyed.Aliases, keys[i])
			continue
		}
		linked := byLastKey(*keyed) // always reviewed: to drop or pass it would lose or double its other documents
		linked.Aliases, linked.OnDrift = []string{keyed.Aliases[at], keys[i]}, ledger.DriftReview
		if s.preset.Hub {
			linked.Key.Scope = own.Key.Scope
		}
		lookLast(keyed, linked)
	}
}
