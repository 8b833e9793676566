package cold

import (
	"slices"
	"strings"

	"dedupledger/ledger"
)

// neighbor is the row with which a record is to be held; see dedup_match_neighbors. The zero
// value says that the row has ended meanwhile, so the record keeps its keys and looks no further.
type neighbor struct{ scope, key, reason string }

// neighbors has the answers of earlier rounds, by the index of the registration.
type neighbors map[int]neighbor

// rekey applies an answer that asks for other keys to the registration with an index.
func (n neighbors) rekey(i int, r *ledger.Registration, m *match) {
	switch {
	case !ledger.IsNeighborReason(m.drift):
		r.TakeCopyKey(m.matched)
	case m.matched == "":
		n[i] = neighbor{}
	default:
		scope, key, _ := strings.Cut(m.matched, " ")
		n[i] = neighbor{scope, key, m.drift}
	}
}

// lead returns the chunk with records in the ledger scopes of their neighbors. It leaves the
// caller's registrations as they are, because a repeated call must decide anew.
func (n neighbors) lead(c *ledger.Chunk) *ledger.Chunk {
	if len(n) == 0 {
		return c
	}

	led := *c
	led.Registrations = slices.Clone(c.Registrations)
	for i, to := range n {
		r := &led.Registrations[i]
		r.Document.OtherYear = ""
		if to.reason == "" {
			r.Document.Peers = ""
			continue
		}

		own := r.Keys[0]
		r.Both = r.Both || to.scope != own.Scope
		r.Keys = []ledger.Key{{Scope: to.scope, Key: own.Key, Window: own.Window}}
		if to.key != own.Key {
			r.Document.OtherYear = to.key
			r.Keys = append(r.Keys, ledger.Key{Scope: to.scope, Key: to.key, Window: own.Window})
		}
	}
	return &led
}

// among returns the neighbors of some registrations, by their place in indexes.
func (n neighbors) among(indexes []int) (some neighbors) {
	if len(n) > 0 {
		some = neighbors{}
	}
	for j, i := range indexes {
		if to, known := n[i]; known {
			some[j] = to
		}
	}
	return some
}

// peerLocks returns the shared scopes of the tenants whose flows are compared. All such flows take
// that lock, or two filters could each deliver one copy of a document.
func (k *chunk) peerLocks() (scopes []string) {
	last := ""
	for i := range k.Registrations {
		if r := &k.Registrations[i]; r.HasPeers() && r.TenantFlow != last && k.keyed(i) {
			last = r.TenantFlow
			scopes = append(scopes, ledger.SharedScope(r.Keys[0].Scope))
		}
	}
	return scopes
}

// addNeighborFields adds a line's fields from dated to held_as.
func (k *chunk) addNeighborFields(c *composites, ref keyRef) {
	r := &k.Registrations[ref.of]
	isPrimary := ref.key == 0 && k.keyed(ref.of)

	c.textIf(r.Document.Date != "" && k.keyed(ref.of), r.Document.Date)
	hasOtherYear := r.Document.OtherYear != "" && isPrimary
	var digest int64
	if hasOtherYear {
		digest = ledger.Key{Scope: r.Keys[0].Scope, Key: r.Document.OtherYear}.Digest()
	}
	c.textIf(hasOtherYear, r.Document.OtherYear)
	c.int8If(hasOtherYear, digest)
	c.textIf(r.HasPeers() && isPrimary, r.Document.Peers)

	reason := k.neighbors[ref.of].reason
	c.textIf(reason != "" && isPrimary, reason)
}
