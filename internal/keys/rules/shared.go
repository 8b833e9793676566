package rules

import "strings"

// shared returns the namespaces that a flow with entry: both may use or is named after. A
// flow's own rule decides whether Redis may answer (ledger.MayUseCache), but flows in one
// namespace share rows, so one can make another's cache entry stale:
//
//	flows:
//	  - {match: "acme:rest", namespace: inv, entry: both}
//	  - {match: "acme:as4", namespace: inv}
//
//	a request for acme:rest is NEW, and Redis caches the key
//	its Kafka record takes over the row, but an output rejects it: the row is closed
//	a request for acme:as4 hits the stale cache entry: SEEN, and the message is lost
//
// Therefore only PostgreSQL answers API requests in such a ledger scope. Including a
// namespace unnecessarily costs only speed.
func shared(rules []compiled) namespaces {
	return namespacesOf(rules, func(r *Rule) bool { return r.Entry.Value == EntryBoth })
}

// namespaces is a set of ledger scopes: a glob of tenants for each namespace.
type namespaces map[string]glob

// namespacesOf returns the namespaces that flows of the selected rules may write to.
func namespacesOf(rules []compiled, selected func(*Rule) bool) namespaces {
	names := namespaces{}
	for j := range rules {
		r := &rules[j]
		if !selected(&r.Rule) {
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

// feeds reports whether a flow of r uses o's namespace or is named after it.
func (r *compiled) feeds(o *compiled) bool {
	itself, _ := compileGlob("*:"+o.Namespace.Value, scopeOctets) // checked when the rules were compiled
	return r.match.overlaps(o.match) || r.match.overlaps(itself)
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

// has reports whether the set contains the ledger scope.
func (n namespaces) has(space string) bool {
	_, name, _ := strings.Cut(space, ":")
	return n[name].match(space)
}
