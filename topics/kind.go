package topics

import "regexp/syntax"

// Kind is a topic's role in the filter.
type Kind uint8

// Topic kinds. KindNone is a topic that the filter does not use.
const (
	KindNone Kind = iota
	KindRaw
	KindClean
	KindDuplicates
	KindDeadLetter
)

// String returns the kind's display name.
func (k Kind) String() string {
	switch k {
	case KindRaw:
		return "raw"
	case KindClean:
		return "clean"
	case KindDuplicates:
		return "duplicates"
	case KindDeadLetter:
		return "dead-letter"
	case KindNone:
	}
	return "none"
}

// kinds matches the possible names of each output. New verifies that they are
// disjoint.
type kinds struct{ clean, duplicates, deadLetter *syntax.Prog }

// Kind classifies a topic by name, whether or not it exists.
func (r *Router) Kind(topic string) Kind {
	if !validName(topic) {
		return KindNone
	}
	if r.IsRaw(topic) {
		return KindRaw
	}
	if kind := r.templateKind(topic); kind != KindNone {
		return kind
	}
	return r.Now().listedKind(topic)
}

// templateKind classifies the names that the templates can make of the raw pattern.
func (r *Router) templateKind(topic string) Kind {
	name := literal(topic)
	for _, k := range []struct {
		kind Kind
		prog *syntax.Prog
	}{{KindClean, r.kinds.clean}, {KindDuplicates, r.kinds.duplicates}, {KindDeadLetter, r.kinds.deadLetter}} {
		if _, is := common(name, k.prog); is {
			return k.kind
		}
	}
	return KindNone
}
