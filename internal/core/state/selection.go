package state

import (
	"strings"

	"dedupledger/client"
)

// Releases 0.9.0 to 0.11.0 have stored a replay's partner and type among its offsets.
const (
	partnerEntry = "partner="
	typeEntry    = "type="
)

// Selected returns the replay's selection.
func (r *Replay) Selected() *client.ReplaySelection {
	s := r.Selection
	s.Offsets = nil
	for _, entry := range r.Selection.Offsets {
		if partner, is := strings.CutPrefix(entry, partnerEntry); is {
			s.Partner = partner
		} else if name, is := strings.CutPrefix(entry, typeEntry); is {
			s.Type = name
		} else {
			s.Offsets = append(s.Offsets, entry)
		}
	}
	return &s
}
