package topics

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
)

// DefaultTenant is the tenant of a topic whose name is its scope, unless
// topics.tenant_from_topic yields another.
const DefaultTenant = "default"

// fixedScopes says which raw topics have one scope for all their records.
type fixedScopes struct {
	all    bool              // every topic of the raw pattern
	listed map[string]Scope  // further raw topics
	cleans map[string]string // their clean topics -> the raw topic
}

// WithFixedScopes returns a Router on which some topics have a fixed scope, so that their
// producers need not name one. With all, each topic of the raw pattern has the scope
// [TopicScope]. listed maps further raw topics to tenant:flow; in their output names, the
// topic's name stands for every group. The error joins a NameError for each problem.
func (r *Router) WithFixedScopes(all bool, listed map[string]string) (*Router, error) {
	with := *r
	with.routes = new(routeCache)
	with.fixed = fixedScopes{all: all, listed: map[string]Scope{}, cleans: map[string]string{}}
	var errs []error
	refuse := func(topic, why string) {
		errs = append(errs, &NameError{"topics.scopes", topic + ": " + listed[topic], why})
	}
	for _, topic := range slices.Sorted(maps.Keys(listed)) {
		scope, err := ParseScope(listed[topic])
		switch kind := r.Kind(topic); {
		case !validName(topic):
			refuse(topic, "the key "+allowedName)
		case err != nil:
			refuse(topic, fmt.Sprintf("the value must be tenant:flow, as in %q", TopicScope(topic)))
		case kind > KindRaw || r.IsInternal(topic):
			refuse(topic, "can be an output topic, so the filter would read its own output; rename the outputs, as with topics.clean")
		default:
			with.fixed.listed[topic] = scope
		}
	}
	for _, topic := range with.Listed() {
		if route, err := with.derive(topic); err != nil {
			refuse(topic, err.Error())
		} else {
			with.fixed.cleans[route.Clean] = topic
		}
	}
	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	return &with, nil
}

// Listed returns the raw topics that topics.scopes names or an entry selects, sorted.
func (r *Router) Listed() []string {
	names := slices.Collect(maps.Keys(r.fixed.listed))
	for topic, e := range r.Now().entries {
		if e.Tenant != "" {
			names = append(names, topic)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// NamesScope is Route.NamesScope. It is true for a topic that is not filtered.
func (r *Router) NamesScope(raw string) bool {
	r = r.Now()
	_, fixed := r.FixedScope(raw)
	return !fixed && r.entries[raw].Tenant == ""
}

// FixedScope returns the scope of all records of a raw topic, if it has one.
func (r *Router) FixedScope(raw string) (Scope, bool) {
	switch e := r.Now().entries[raw]; {
	case e.Tenant == TenantNone:
		return Scope{Tenant: DefaultTenant, Flow: e.Flow}, true
	case e.Tenant != "":
		return Scope{}, false
	}
	if scope, ok := r.fixed.listed[raw]; ok || !r.fixed.all || !r.IsRaw(raw) {
		return scope, ok
	}
	scope := TopicScope(raw)
	if tenant, _ := r.tenantOf(raw); tenant != "" { // Route reports the error
		scope.Tenant = tenant
	}
	return scope, true
}

// TopicScope returns default:TOPIC. A name above 40 characters is shortened.
func TopicScope(topic string) Scope {
	return Scope{Tenant: DefaultTenant, Flow: shorten(topic, maxScopePart)}
}

// CleanName returns clean.TOPIC, shortened if Kafka would refuse its length.
func CleanName(topic string) string { return shorten("clean."+topic, maxTopicName) }

// shorten replaces the end of a long name with a digest, which keeps names apart.
// Ledger scopes depend on the result, so it must never change.
func shorten(name string, limit int) string {
	if len(name) <= limit {
		return name
	}
	sum := sha256.Sum256([]byte(name))
	digest := "-" + hex.EncodeToString(sum[:6])
	return name[:limit-len(digest)] + digest
}

var groupReference = regexp.MustCompile(`\$(\{[^}]*\}|\w+)`)

// listedRoute names the outputs of a listed topic that the raw pattern does not match.
func (r *Router) listedRoute(raw string) *Route {
	group := func(string) string { return shorten(raw, maxTopicName/2) } // leaves room for {tenant} and {flow}
	return &Route{
		Raw: raw, Clean: shorten(groupReference.ReplaceAllLiteralString(r.names.Clean, raw), maxTopicName),
		duplicates: r.duplicates.fill(group), deadLetter: r.deadLetter.fill(group),
	}
}

// listedKind classifies the outputs of the listed topics, which the groups of the raw
// pattern may be unable to produce.
func (r *Router) listedKind(topic string) Kind {
	if r.fixed.cleans[topic] != "" {
		return KindClean
	}
	for _, raw := range slices.Concat(r.Listed(), slices.Collect(maps.Keys(r.entries))) {
		switch route, err := r.Route(raw); {
		case err != nil, !route.MayWrite(topic):
		case topic == route.Clean:
			return KindClean
		case route.duplicates.makes(topic):
			return KindDuplicates
		default:
			return KindDeadLetter
		}
	}
	return KindNone
}

// Fixed reports whether all records of the raw topic have the route's Scope.
func (t *Route) Fixed() bool { return t.Scope != Scope{} }
