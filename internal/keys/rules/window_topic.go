package rules

import "time"

// LongestWindowOf returns the longest window that a record of a raw topic can get. scope is the
// topic's fixed scope, or "" if its records can have any.
func (s *Set) LongestWindowOf(topic, scope string) (longest time.Duration) {
	s = s.inUse()
	entry, listed := s.Entry(topic)
	longest = entry.Window
	for i := range s.rules {
		r := &s.rules[i]
		isBuiltin := r.At == builtinPlace()
		if !r.Window.Set || scope != "" && !r.match.match(scope) || s.overrulesWindow(topic, r) {
			continue
		}

		longest = max(longest, r.Window.Value)
		if s.preset.Hub && isBuiltin && !listed {
			longest = max(longest, moneyWindow)
		}
		if !r.keyed && (scope != "" || r.Match.Value == "*:*") {
			break // nothing gets past this rule
		}
	}
	return longest
}

// overrulesWindow reports whether a topic's entry keeps the window of a rule from applying there.
func (s *Set) overrulesWindow(topic string, r *compiled) bool {
	entry, listed := s.Entry(topic)
	isOfFormat := r.At == builtinPlace() && r.keyed
	return listed && isOfFormat || entry.Window > 0 && r.yieldsToEntry()
}
