package ledger

import "strings"

// Unkeyed is the key scheme and reason code of a record that lacks its flow's ID and passes
// under on_missing_key: pass.
const Unkeyed = "unkeyed" // NEW: the record lacks its ID, and passed under on_missing_key: pass

// UnkeyedKey returns a key that no other record has. With it the record is an ordinary NEW:
// a redelivery finds its row, and recovery, replay and search need no special case.
func UnkeyedKey(o Origin) string { return Unkeyed + ":" + o.ID().String() }

// IsUnkeyed reports whether the record's key is an [UnkeyedKey].
func (r *Registration) IsUnkeyed() bool {
	return len(r.Keys) > 0 && strings.HasPrefix(r.Keys[0].Key, Unkeyed+":")
}
