package rules

import "strings"

// shared are the namespaces that some flow with entry: both may have for its own, or
// that are called as such a flow is. Whether a call may be answered by a fact in Redis,
// or by Redis alone, goes by the rule of its flow (ledger.MayRecall); but a namespace is
// one ledger scope, and what records of the one flow do to a row is done to the other's:
//
//	flows:
//	  - {match: "acme:rest", namespace: inv, entry: both}
//	  - {match: "acme:as4", namespace: inv}
//
//	a call of acme:rest is NEW, and its fact goes to Redis
//	its record takes the row over, and an output refuses it: the next copy is NEW
//	a call of acme:as4 finds the fact of before: SEEN, and the message is lost
//
// So PostgreSQL alone answers the callers of all flows in such a scope. A namespace too
// many costs speed alone; rules that have no flow in common are left out.
func shared(rules []compiled) namespaces {
	return namespacesOf(rules, func(r *Rule) bool { return r.Entry.Value == EntryBoth })
}

// namespaces are ledger scopes: by the name of a namespace, the tenants.
type namespaces map[string]glob

// namespacesOf are those that a flow of such a rule may feed.
func namespacesOf(rules []compiled, such func(*Rule) bool) namespaces {
	names := namespaces{}
	for j := range rules {
		r := &rules[j]
		if !such(&r.Rule) {
			continue
		}
		fed := map[string]bool{"": true}
		for i := range rules {
			if n := rules[i].Namespace.Value; !fed[n] && r.feeds(&rules[i]) {
				fed[n], names[n] = true, append(names[n], r.match.anyFlow()...)
			}
		}
	}
	return names
}

// feeds reports that a flow of r has the namespace of another rule, or is called so.
func (r *compiled) feeds(o *compiled) bool {
	itself, _ := compileGlob("*:"+o.Namespace.Value, scopeOctets) // checked when the rules were compiled
	return r.match.meets(o.match) || r.match.meets(itself)
}

// anyFlow matches all scopes of the tenants of g.
func (g glob) anyFlow() (all glob) {
	for _, a := range g {
		tenant, _, _ := strings.Cut(a.prefix+a.rest, ":")
		one, _ := compileGlob(tenant+":*", scopeOctets) // a part of what was compiled
		all = append(all, one...)
	}
	return all
}

// has reports it of a ledger scope.
func (n namespaces) has(space string) bool {
	_, name, _ := strings.Cut(space, ":")
	return n[name].match(space)
}
