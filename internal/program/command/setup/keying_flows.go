package setup

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/google/uuid"

	"dedupledger/topics"
)

// addFlowRule gives the key to the topics whose records name their scopes. Rules match scopes and
// not topics, so only a new file without other topics can have a rule for every scope.
func (k *keying) addFlowRule(ctx context.Context, before *topics.Router) error {
	r := k.rule
	r.Match, r.Aliases = everyScope, []string{} // without aliases, the preset leaves a flow alone
	if k.isNew || !before.IsRaw(k.inRecords[0]) {
		r.forNewTopic(k.c, "")
	}

	others := k.otherTopics(before)
	if !k.isNew || len(others) > 0 {
		flows, err := k.chooseFlows(&r, before)
		if err != nil || len(flows) == 0 {
			return err
		}
		r.Match = globOf(flows)
		if err := k.refuseShared(ctx, &r, flows, others, before); err != nil {
			return err
		}
		if err := k.refuseSharedInLedger(ctx, &r, flows, before); err != nil {
			return err
		}
	}
	k.flowRule = &r
	return r.AddTo(k.c)
}

// otherTopics returns what the configuration filters besides the topics of --key, and notes their IDs.
func (k *keying) otherTopics(router *topics.Router) []string {
	for _, topic := range k.topics {
		k.topicIDs = append(k.topicIDs, uuid.UUID(k.existing[topic].ID))
	}
	names := slices.Concat(k.existing.Names(), router.Listed())
	return slices.DeleteFunc(names, func(name string) bool { return !router.IsRaw(name) || slices.Contains(k.topics, name) })
}

// chooseFlows returns the sampled flows that need the rule.
func (k *keying) chooseFlows(r *Rule, before *topics.Router) ([]string, error) {
	var flows []string
	for _, topic := range k.inRecords {
		found := k.samples[topic]
		if len(found.scopes) == 0 && !k.rule.isFirstIn(k.c, everyScope) {
			r.Match = "*:FLOW"
			return nil, k.ruleToAdapt(r, before, "%s has no record that names its flow, and a rule for all flows could change the keys of other topics", topic)
		}
		for _, flow := range found.flowsWithID() {
			needed, err := k.examineFlow(r, before, topic, flow)
			if err != nil {
				return nil, err
			}
			if needed {
				flows = append(flows, flow)
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(flows))), nil
}

// flowsWithID leaves out the flows that carry something else, unless no record has the ID.
func (s *sample) flowsWithID() []string {
	all, withID := map[string]bool{}, map[string]bool{}
	for scope, counts := range s.scopes {
		all[scope.Flow] = true
		if counts.withID > 0 {
			withID[scope.Flow] = true
		}
	}
	if len(withID) == 0 {
		withID = all
	}
	return slices.Sorted(maps.Keys(withID))
}

// examineFlow reports whether a flow lacks the rule, and fits r to the keys that it has today.
func (k *keying) examineFlow(r *Rule, before *topics.Router, topic, flow string) (needed bool, err error) {
	glob := globOf([]string{flow})
	lacking := 0
	for scope, counts := range k.samples[topic].scopes {
		if scope.Flow != flow {
			continue
		}
		own := ruleWithKey(k.c, scope.String())
		switch {
		case own != nil && k.rule.is(own):
			continue
		case own != nil && before.IsRaw(topic):
			return false, RefusalError(otherRules(topic).Error())
		case own == nil && counts.documents > 0:
			r.Match = "TENANT:" + flow
			return false, k.ruleToAdapt(r, before, "the flow %s also carries documents that are known by their format, and the rule would replace their keys", flow)
		}

		needed = true
		lacking += counts.lacking
		r.AfterHeader = r.AfterHeader || counts.explicit > 0 && before.IsRaw(topic)
		if counts.heldApart && !slices.Contains(k.wrongKeys, glob) {
			k.wrongKeys = append(k.wrongKeys, glob)
		}
	}
	if lacking > 0 && k.c.SchemaRegistry.URL.Empty() { // the sample does not decode Avro
		k.notes = append(k.notes, fmt.Sprintf("%d sampled records of the flow %s in %s lack the ID; such records will be dead letters", lacking, flow, topic))
	}
	return needed, nil
}

// refuseShared fails if another topic has one of the flows.
func (k *keying) refuseShared(ctx context.Context, r *Rule, flows, others []string, router *topics.Router) error {
	k.sampler.id = nil // only their scopes matter
	for _, other := range others {
		scopes, err := k.scopesOf(ctx, other, router)
		if err != nil {
			return k.ruleToAdapt(r, router, "the flows of %s are unknown, so the rule could change its keys (%s)", other, err)
		}
		if n := slices.IndexFunc(scopes, func(s topics.Scope) bool { return slices.Contains(flows, s.Flow) }); n >= 0 {
			r.Match = "TENANT:" + scopes[n].Flow
			return k.ruleToAdapt(r, router, "%s has the scope %s, so a rule for the flow %s would change its keys too", other, scopes[n], scopes[n].Flow)
		}
	}
	return nil
}

// refuseSharedInLedger finds a flow that is too rare for another topic's sample. The samples
// decide alone if the ledger does not answer, because a scan of a large one can take too long.
func (k *keying) refuseSharedInLedger(ctx context.Context, r *Rule, flows []string, router *topics.Router) error {
	if len(k.sampler.offsets) == 0 { // no filter has run
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	scope, err := k.elsewhere(ctx, k.c, flows, k.topicIDs)
	if err != nil {
		k.notes = append(k.notes, "only the latest records show that no other topic has these flows; the ledger was asked in vain: "+err.Error())
	}
	if scope == "" {
		return nil
	}
	_, flow, _ := strings.Cut(scope, ":")
	r.Match = "TENANT:" + flow
	return k.ruleToAdapt(r, router, "the ledger has keys of %s from another topic, so a rule for the flow %s would change that topic's keys too", scope, flow)
}

func (k *keying) scopesOf(ctx context.Context, topic string, router *topics.Router) ([]topics.Scope, error) {
	if scope, fixed := router.FixedScope(topic); fixed {
		return []topics.Scope{scope}, nil
	}
	found, err := k.sampler.read(ctx, topic)
	if err != nil {
		return nil, err
	}
	return slices.Collect(maps.Keys(found.scopes)), nil
}

// ruleToAdapt refuses, and says how to write the rule by hand.
func (k *keying) ruleToAdapt(r *Rule, before *topics.Router, why string, args ...any) error {
	names := strings.Join(k.inRecords, " ")
	steps := "Put this rule first under flows, with a match that names only the scopes of " + names
	if k.isNew {
		steps = "Run this command without --key. " + steps
	} else if !before.IsRaw(k.inRecords[0]) {
		steps = "Make topics.raw match the topic (docs/engineer/use-your-own-id.md#by-hand). " + steps
	}
	return refuse("%s.\n%s:\n  - %s\nThen run:\n  dedup config activate%s\n  %s",
		fmt.Sprintf(why, args...), steps, r.text(), k.option, startCommand(k.inRecords, k.option))
}

func globOf(flows []string) string {
	if len(flows) == 1 {
		return "*:" + flows[0]
	}
	return "*:{" + strings.Join(flows, ",") + "}"
}
