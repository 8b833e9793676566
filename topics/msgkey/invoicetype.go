package msgkey

import "slices"

// setType applies the first type code (BT-3, UNTDID 1001).
func (v *invoice) setType(code []byte) {
	if v.typed {
		return
	}
	v.typed = true
	switch string(code) {
	case "81", "83", "261", "262", "296", "308", "381", "396", "420", "458", "532":
		v.kind = kindCreditNote
	case "502", "503":
		if v.v2 {
			v.kind = kindCreditNote
		}
	}
	switch string(code) {
	case "261", "389", "471", "473", "500", "501", "502", "527":
		v.selfBilled = v.v2
	}
}

// withElement returns a copy of steps in which another element leads to a place.
func withElement(steps []step, to place, local string) []step {
	steps = slices.Clone(steps)
	steps[slices.IndexFunc(steps, func(s step) bool { return s.to == to })].local = local
	return steps
}
