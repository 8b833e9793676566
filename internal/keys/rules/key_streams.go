package rules

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"

	"dedupledger/internal/core/changes"
	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
)

// The values of on_missing_key.
const (
	OnMissingKeyInvalid = "invalid"
	OnMissingKeyPass    = "pass"
)

// hashChange is the hash mode of a Debezium change. Its key is already a hash of all that
// counts, so two records with one key are equal.
const hashChange = msgkey.Debezium + "/1"

// ReadsChanges reports whether the flow takes its keys from Debezium's change events.
func (f *Flow) ReadsChanges() bool { return slices.Contains(f.Extractors, msgkey.Debezium) }

// withoutKey is the result for a message in which no extractor has found a key.
func (f *Flow) withoutKey(m *msgkey.Message, code msgkey.Code) ledger.Keyed {
	switch {
	case m.Value == nil && f.ReadsChanges() && f.with.Version >= msgkey.Version4:
		// Package changes finds its key.
		d := f.Decide(msgkey.Debezium + ":")
		keyed := f.keyedAs("", &d)
		keyed.Code, keyed.Unkeyed = ledger.ReasonHeldTombstone, true
		return keyed
	case m.Value == nil && f.ReadsChanges():
		// A tombstone has nothing that tells it from its copy, which would delete a row
		// that was created again. The delete event before it says the same.
		return ledger.Keyed{Code: ledger.ReasonHeldTombstone, HashMode: ledger.HashRaw, Observe: f.Observes()}
	case f.PassesUnkeyed && LacksID(code):
		d := f.Decide(ledger.Unkeyed + ":")
		keyed := f.keyedAs("", &d)
		keyed.Code, keyed.Unkeyed = string(code), true
		return keyed
	}
	return ledger.Keyed{Code: string(code), HashMode: ledger.HashRaw, Observe: f.Observes()}
}

// LacksID reports whether a code means that the ID is absent. A damaged payload must not
// pass: its repaired copy would follow.
func LacksID(code msgkey.Code) bool {
	return slices.Contains([]msgkey.Code{
		msgkey.KeyNotFound, msgkey.EmptyPayload, msgkey.HeaderEmptyKey,
		msgkey.JSONPointerNotFound, msgkey.JSONNotScalar, msgkey.JSONEmptyValue, msgkey.XMLPathNotFound,
		msgkey.HeadersMissing, msgkey.HeadersEmpty, msgkey.RecordKeyMissing, msgkey.RecordKeyEmpty,
		msgkey.CEMissingID, msgkey.AS2MissingMessageID, msgkey.RESTMissingKey, msgkey.DebeziumNoRecordKey,
		msgkey.DebeziumNoPosition,
	}, code)
}

// addHash sets the canonical hash. A payload that the mode cannot parse keeps only its raw hash.
func (f *Flow) addHash(keyed *ledger.Keyed, m *msgkey.Message, extractor string, c *content) {
	if extractor == msgkey.Debezium {
		keyed.HashMode, keyed.CanonicalSHA256 = hashChange, sha256.Sum256([]byte(keyed.Key.Key))
		if f.with.Version >= msgkey.Version4 {
			keyed.HashMode, keyed.InsertedRow = changes.HashMode, m.InsertedRow()
			keyed.LogPosition = m.LogPosition()
			keyed.SharedPosition = m.SharedPosition()
		}
		return
	}
	mode, sum, ok := f.canonical(m, c)
	if !ok {
		return
	}
	keyed.HashMode, keyed.CanonicalSHA256, keyed.HashRevised = mode, sum, m.HashRevised()
	keyedByContent := extractor == msgkey.Content || slices.Contains(f.Aliases, msgkey.Content)
	if keyedByContent && len(f.HashIgnore) > 0 && c.Key == "" {
		f.addContentAlias(keyed, m)
	}
}

func (f *Flow) canonical(m *msgkey.Message, c *content) (mode string, sum [sha256.Size]byte, ok bool) {
	switch {
	case !f.ownKeys:
		sum, ok = f.hash.Canonical(m)
		return f.hash.String(), sum, ok
	case c.Type != "":
		return f.hashOfType(c.Type).Identified(m, &c.Identity, "")
	case c.decided.WithDate:
		return f.hash.Identified(m, &c.Identity, c.own.KeyWithDate())
	}
	return f.hash.Identified(m, &c.Identity, "")
}

// addContentAlias makes the extractor content honour hash_ignore. The key of the raw bytes
// stays beside the alias, so keys that are live still match after an upgrade or a change of
// the paths. Other formats have no paths, and hash: body would leave out their control numbers.
func (f *Flow) addContentAlias(keyed *ledger.Keyed, m *msgkey.Message) {
	const frame = 5 // of a Schema Registry
	document := m.Value
	if len(document) > frame && document[0] == 0 {
		document = document[frame:]
	}
	if format := msgkey.Sniff(document); format != msgkey.FormatJSON && format != msgkey.FormatXML {
		return
	}
	sum := keyed.CanonicalSHA256
	var row []byte
	if m.Header != nil && (f.with.WithRecordKey || f.with.AnyRecordKey) {
		row, _ = m.Header(msgkey.HeaderRecordKey, 0)
	}
	if len(row) > 0 {
		sum = sha256.Sum256(append(sum[:], row...))
	} else if f.with.WithRecordKey {
		return
	}
	alias := msgkey.Content + ":sha256:" + hex.EncodeToString(sum[:])
	if alias != keyed.Key.Key && !slices.Contains(keyed.Aliases, alias) && len(keyed.Aliases) < ledger.MaxAliases {
		keyed.Aliases = append(keyed.Aliases, alias)
	}
}
