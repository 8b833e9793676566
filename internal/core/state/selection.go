package state

import (
	"slices"
	"strings"

	"dedupledger/client"
)

// A replay's partner and type are stored among its offsets. Release 0.8.0 would drop new members,
// and send every partner's records during an upgrade. It keeps these entries, and refuses to run.
const (
	partnerEntry = "partner="
	typeEntry    = "type="
)

// Select stores the replay's selection.
func (r *Replay) Select(s client.ReplaySelection) {
	s.Offsets = slices.Clone(s.Offsets)
	if s.Partner != "" {
		s.Offsets = append(s.Offsets, partnerEntry+s.Partner)
	}
	if s.Type != "" {
		s.Offsets = append(s.Offsets, typeEntry+s.Type)
	}
	r.Selection = s
}

// Selected returns what was given to Select.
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
