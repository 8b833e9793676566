package setup

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/internal/config/rollout"
	"dedupledger/topics"
)

// starts says which raw topics get their first outputs. A running filter starts a topic that matches
// its topics.raw as soon as those exist, and judges the backlog by the rules that are active then.
type starts struct {
	existing []string // all topics, before init created any
	now      []string
	waiting  []string // for an activation
	skipped  []string // those, and the ones that are not named
}

// setsUpOnlyNamed is false for the plain command, which also completes all other raw topics.
func (i *Init) setsUpOnlyNamed() bool { return i.Only || len(i.Keyed) > 0 }

// chooseStarts takes the topics that must not start out of the plan.
func (i *Init) chooseStarts(ctx context.Context, admin *kadm.Client, plan *topics.Plan) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	listed, err := admin.ListTopics(ctx)
	if err != nil {
		return fmt.Errorf("listing the topics: %w", err)
	}
	inactive, err := i.rulesAreInactive()
	if err != nil {
		return err
	}

	s, named := &i.starts, plan.Raw
	s.existing = namesOf(listed)
	isUnwanted := func(topic string) bool { return i.setsUpOnlyNamed() && !slices.Contains(named, topic) }
	for _, topic := range unstarted(plan.Router, s.existing, named) {
		mayWait := i.setsUpOnlyNamed() || i.unsaved == nil && slices.Contains(s.existing, topic)
		switch {
		case isUnwanted(topic):
			s.skipped = append(s.skipped, topic)
		case inactive && mayWait && matches(i.formerPattern, topic):
			s.skipped, s.waiting = append(s.skipped, topic), append(s.waiting, topic)
		default:
			s.now = append(s.now, topic)
		}
	}
	plan.Skip = func(topic string) bool { return isUnwanted(topic) || slices.Contains(s.waiting, topic) }
	return nil
}

// namesOf leaves out the missing topics that the client has asked for earlier, which its cache lists too.
func namesOf(listed kadm.TopicDetails) []string {
	return slices.DeleteFunc(listed.Names(), func(topic string) bool { return !listed.Has(topic) })
}

// rulesAreInactive reports whether running filters would use other key rules than the file's.
func (i *Init) rulesAreInactive() (bool, error) {
	if i.active.Empty {
		return false, nil
	}
	if len(i.addition.Rules)+len(i.addition.Scopes) > 0 { // also if they were active once, which is no mismatch
		return true, nil
	}
	set, err := i.cfg.Rules()
	if err != nil {
		return false, err
	}
	ours, err := rollout.NewKeyRules(i.cfg, set)
	return err == nil && ours.Mismatch(&i.active) != "", err
}

// unstarted returns the existing and the named raw topics that lack an output.
func unstarted(router *topics.Router, existing, named []string) (raw []string) {
	isMissing := func(topic string) bool { return !slices.Contains(existing, topic) }
	all := slices.Clone(named)
	for _, topic := range existing {
		if fed := router.RawOf(topic); fed != "" { // by an intake topic
			topic = fed
		}
		all = append(all, topic)
	}
	slices.Sort(all)
	for _, topic := range slices.Compact(all) {
		if !router.IsRaw(topic) {
			continue
		}
		route, err := router.Route(topic) // Ensure reports its error
		if err == nil && slices.ContainsFunc(route.Known(), isMissing) {
			raw = append(raw, topic)
		}
	}
	return raw
}

// matches is false for an empty pattern.
func matches(pattern, topic string) bool {
	is, _ := regexp.MatchString(pattern, topic) // it was validated
	return is && pattern != ""
}

// startCommand returns the command that creates the outputs of these topics, and of no others.
func startCommand(names []string, option string) string {
	return "dedup init " + strings.Join(names, " ") + " --only" + option
}

// activationSteps returns what the changed file needs, or "". A rule for a topic that is being
// filtered needs an activation even if it alters no key, or running filters would go on without it.
func (i *Init) activationSteps(refused bool) string {
	k := &i.keying
	k.option = i.option
	keysFlows := i.unsaved == nil && k.flowRule != nil && !i.active.Empty
	switch waiting := i.starts.waiting; {
	case len(waiting) > 0:
		return fmt.Sprintf("the outputs of %s were not created, because a running filter would start on them with the old rules.\n"+
			"Activate the new rules first, and then create them:\n  %s\n  %s%s",
			strings.Join(waiting, ", "), k.activation(), startCommand(waiting, i.option), k.wrongKeysNote())
	case keysFlows && i.addition.Settings[rawPattern] == "":
		return "activate the new rule; running filters follow it:\n  " + k.activation() + k.wrongKeysNote()
	case refused:
		return "activate the new rules, which can stop running filters until you restart them:\n  " + k.activation()
	}
	return ""
}
