package consumer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The laws of a hub's life.
const (
	doubled     = "a delivered version passes again"
	lost        = "an undelivered version is held without an item"
	unreviewed  = "a changed account passes without a review"
	unnamed     = "a version does not name its document"
	overlooked  = "observe mode overlooks a resend"
	undone      = "a release undoes a later version"
	needlessly  = "a routine copy needs a person"
	unreleasing = "a release is refused without cause"
)

// delivery is a copy that went to clean, or was imported.
type delivery struct {
	*arrival
	imported, released bool
	round              int
	key                string
	id, first          string // its dedup-id, and the one by which the consumer knows the document
}

// laws judges outputs by what the consumer has. It knows nothing of the ledger.
type laws struct {
	round, vanJoins int
	olderRounds     int // those before the upgrade from release 0.6.0
	found           map[string][]string
}

// The next three functions are all the exceptions to the laws.

// shared leaves out the deliveries of a flow that is no channel, or all others.
func (l *laws) shared(a *arrival, all []delivery) []delivery {
	return slices.DeleteFunc(slices.Clone(all), func(d delivery) bool { return l.round < l.vanJoins && (a.flow == "van") != (d.flow == "van") })
}

// known returns the deliveries that must decide about a copy. Nobody may be reading a flow while it is observed.
func (l *laws) known(a *arrival) []delivery {
	return slices.DeleteFunc(l.shared(a, a.of.deliveries), func(d delivery) bool { return l.observed(d.arrival) && !l.observed(a) && !d.imported })
}

// inDoubt reports whether a tenant has both modes, and a copy's document has come in the other one. An
// observed copy may then count as new, and an enforced one may need a person. The same goes for an
// observed copy of what an upgraded hub had observed, which was kept by flow.
func (l *laws) inDoubt(a *arrival) bool {
	return slices.ContainsFunc(slices.Concat(a.of.deliveries, a.of.rejected), func(d delivery) bool {
		return l.observed(d.arrival) != l.observed(a) || l.observed(a) && d.round < l.olderRounds && l.olderRounds < rounds
	})
}

func (l *laws) observed(a *arrival) bool { return a.of.observes(a.flow, l.round) }

func (l *laws) has(a *arrival) bool {
	return slices.ContainsFunc(l.known(a), func(d delivery) bool { return d.value == a.value })
}

func (l *laws) outdated(a *arrival) bool {
	return slices.ContainsFunc(l.known(a), func(d delivery) bool { return !d.imported && d.Offset > a.Offset && d.value > a.value })
}

func (l *laws) note(a *arrival, what ...string) {
	a.of.told = append(a.of.told, fmt.Sprintf("round %d: #%d %s, purpose %d, value %d: %s", l.round, a.Offset, a.flow, a.purpose, cmp.Or(a.transfer, a.value), strings.Join(what, " ")))
}

func (l *laws) forbid(broken bool, law string, a *arrival) {
	if p := a.of; broken {
		l.found[law] = append(l.found[law], fmt.Sprintf("#%d of %s %s (van joins in round %d, as2 enforces in %d and all in %d, no year from %d to %d)\n%s",
			a.Offset, p.name, p.id, l.vanJoins, p.as2Enforces, p.allEnforce, p.dropsYear, p.takesYearBack, strings.Join(p.told, "\n")))
	}
}

// decided takes a copy's output.
func (l *laws) decided(a *arrival, out *kgo.Record, clean bool) {
	h := headersOf(out)
	l.note(a, h["dedup-status"], h["dedup-reason"], h["dedup-namespace"])
	a.output = h
	if a.of.unknown {
		l.decidedFile(a, clean)
		return
	}

	passes := h["dedup-status"] == "NEW" || h["dedup-reason"] == "correction"
	rejected := l.shared(a, a.of.rejected)
	wanted := slices.ContainsFunc(rejected, func(d delivery) bool { return d.value == a.value })
	switch {
	case l.observed(a):
		l.forbid(!clean, lost, a)
		l.forbid(passes && l.has(a) && !l.inDoubt(a), overlooked, a)
	case clean:
		l.forbid(l.has(a), doubled, a)
		l.forbid(a.of.money && !l.has(a) && !wanted && len(l.known(a))+len(rejected) > 0, unreviewed, a)
	default:
		replaced := slices.ContainsFunc(slices.Concat(a.of.deliveries, rejected), func(d delivery) bool { return d.value != a.value || d.released })
		l.forbid(a.open && a.routine && (!wanted || !replaced) && !l.inDoubt(a) && l.inOrder(a), needlessly, a)
	}
	if clean {
		l.deliver(a, h, passes && (!l.observed(a) || !l.inDoubt(a)))
	}
}

// inOrder is false if the consumer has a copy's version, and got another after it.
func (l *laws) inOrder(a *arrival) bool {
	known := l.shared(a, a.of.deliveries)
	at := slices.IndexFunc(known, func(d delivery) bool { return d.value == a.value })
	return at < 0 || !slices.ContainsFunc(known[at:], func(d delivery) bool { return d.value != a.value })
}

func (l *laws) deliver(a *arrival, h map[string]string, mustName bool) {
	first := h["dedup-version-of"]
	named := first != "" && slices.ContainsFunc(slices.Concat(a.of.deliveries, a.of.rejected), func(d delivery) bool { return d.imported || d.first == first })
	l.forbid(mustName && len(l.known(a))+len(l.shared(a, a.of.rejected)) > 0 && !l.has(a) && !named, unnamed, a)
	a.of.deliveries = append(a.of.deliveries, delivery{
		arrival: a, round: l.round, released: h["dedup-status"] == "RELEASED", key: h["dedup-key"], id: h["dedup-id"], first: cmp.Or(first, h["dedup-id"]),
	})
}

// accounted checks a copy once its round's copies are decided.
func (l *laws) accounted(a *arrival) {
	l.forbid(!l.has(a) && !slices.ContainsFunc(a.of.copies, func(c *arrival) bool { return c.open && c.value == a.value }), lost, a)
}

func (l *laws) released(a *arrival, out *kgo.Record) {
	l.note(a, "released")
	if a.of.unknown {
		l.releasedFile(a, headersOf(out))
		return
	}

	repeated := slices.ContainsFunc(a.of.copies, func(c *arrival) bool { return c.Offset > a.Offset && c.value == a.value })
	l.forbid(l.has(a) && l.inOrder(a), doubled, a)
	l.forbid(l.outdated(a) && !repeated, undone, a)
	l.deliver(a, headersOf(out), true)
}

func (l *laws) refused(a *arrival, why string) {
	l.note(a, "refused:", why)
	followed := slices.ContainsFunc(a.of.copies, func(c *arrival) bool { return c.Offset > a.Offset && c.value != a.value })
	l.forbid((a.of.unknown || !l.has(a)) && !followed && !l.inDoubt(a), unreleasing, a)
}
