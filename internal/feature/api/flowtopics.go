package api

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/config"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/feature/audit/explain"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// A topic's name can name a tenant. So a caller without access to all tenants learns only of the
// topics that have had one of its messages, or that belong to one of its tenants alone.

// ConsoleLedger is the part of PostgreSQL that the console's endpoints read. cold.ReviewStore documents the methods.
type ConsoleLedger interface {
	Reviews
	FlowTopics(ctx context.Context, tenants ledger.Tenants, scopes []string) (map[string][]string, error)
}

// anyName stands for a tenant or flow that has no rule of its own. No answer shows it.
const anyName = "_any"

func (s *server) topicLines(ctx context.Context, _ *struct{}) (*output[client.TopicLines], error) {
	c := clientOf(ctx)
	out := &output[client.TopicLines]{client.TopicLines{Items: []client.TopicLine{}}}
	if s.cfg.Console.TopicLines == nil {
		return out, nil
	}

	used, err := s.topicsInUse(ctx)
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	for _, l := range s.cfg.Console.TopicLines(s.cfg.Flows.Set, used...) {
		route, err := s.cfg.Flows.Router.Route(l.Topic)
		if err != nil { // the line that stands for all other topics
			continue
		}
		if maySee(c, route, used) {
			out.Body.Items = append(out.Body.Items, s.lineOf(c, &l, route))
		}
	}
	return out, nil
}

// maySee reports whether the caller may learn of a raw topic. used are the topics of its messages.
func maySee(c *auth.Client, route *topics.Route, used []string) bool {
	return c.AllTenants() || slices.Contains(used, route.Raw) || route.Fixed() && c.MayTenant(route.Scope.Tenant)
}

// visibleRoute has one answer for a topic that is not filtered, and for one that the caller may not see.
func (s *server) visibleRoute(ctx context.Context, topic string) (*topics.Route, *Problem) {
	c := clientOf(ctx)
	var used []string
	if !c.AllTenants() {
		var err error
		used, err = s.topicsInUse(ctx)
		if err != nil {
			return nil, s.queryProblem(ctx, err)
		}
	}

	_, notFiltered := s.cfg.Flows.On(topic)
	route, err := s.cfg.Flows.Router.Route(topic)
	if notFiltered != nil || err != nil || !maySee(c, route, used) {
		return nil, invalidField(client.CodeQueryMalformed, "query.topic", "names no raw topic that this client can see")
	}
	return route, nil
}

// typicalScope returns the scope of the caller's records in a topic. If they can have several, it is one
// that stands for those without rules of their own.
func typicalScope(c *auth.Client, route *topics.Route) (scope topics.Scope, isOnlyOne bool) {
	if route.Fixed() {
		return route.Scope, true
	}
	tenant := route.Tenant
	if only, is := c.OnlyTenant(); is {
		tenant = only
	}
	return topics.Scope{Tenant: cmp.Or(tenant, anyName), Flow: cmp.Or(route.Flow, anyName)}, tenant != "" && route.Flow != ""
}

func (s *server) topicsInUse(ctx context.Context) ([]string, error) {
	if c := clientOf(ctx); c.AllTenants() {
		names, err := s.cfg.Console.Reviews.Names(ctx, c)
		if err != nil {
			return nil, err
		}
		return names.Topics, nil
	}

	used, err := s.usedTopics(ctx, nil)
	return slices.Concat(slices.Collect(maps.Values(used))...), err
}

// lineOf adds the tenant and the windows.
func (s *server) lineOf(c *auth.Client, l *config.TopicLine, route *topics.Route) client.TopicLine {
	line := client.TopicLine{
		Topic: l.Topic, Listed: l.Listed, ID: l.ID, Compared: l.Compared, Clean: l.Clean,
		Tenant: config.TenantOf(route), Flow: cmp.Or(route.Scope.Flow, route.Flow),
	}
	if route.Fixed() {
		line.Scope = route.Scope.String()
	}
	if route.NamesScope() {
		line.ScopeIn = scopeIn(s.cfg.Flows.Input)
	}

	typical, _ := typicalScope(c, route)
	line.Windows = s.windowsOn(l.Topic, typical.String())
	return line
}

// scopeIn returns a place from which the filter reads a record's tenant:flow.
func scopeIn(input topics.Input) string {
	if readsKey := len(input.Scope(&kgo.Record{Key: []byte("a:b")})) > 0; readsKey {
		return string(topics.TenantRecordKey)
	}
	return "header:" + input.Name(topics.HeaderScope)
}

// usedTopics returns, by tenant:flow, the raw topics that have had its messages. scopes is nil for all of the caller's.
func (s *server) usedTopics(ctx context.Context, scopes []string) (map[string][]string, error) {
	if s.cfg.Console.TopicLines == nil {
		return map[string][]string{}, nil
	}
	return s.cfg.Console.Reviews.FlowTopics(ctx, clientOf(ctx), scopes)
}

// topicsOf returns a flow's raw topics: those of used that are still filtered, and one whose entry has the flow.
func (s *server) topicsOf(c *auth.Client, scope topics.Scope, used []string) []string {
	set := s.cfg.Flows.Set
	own := slices.DeleteFunc(used, func(topic string) bool {
		_, err := set.TopicFor(s.cfg.Flows.Router, topic)
		return err != nil
	})

	listed := set.TopicOfFlow(scope)
	if listed == "" || slices.Contains(own, listed) {
		return own
	}
	if entry, _ := set.Entry(listed); c.AllTenants() || entry.Tenant == topics.TenantNone {
		own = append(own, listed)
	}
	return own
}

// windowsOf is empty for a scope without rules. It names the topics only if their windows differ.
func (s *server) windowsOf(c *auth.Client, text string, used []string) []client.FlowWindow {
	scope, err := topics.ParseScope(text)
	if err != nil {
		return []client.FlowWindow{}
	}
	own := s.topicsOf(c, scope, used)
	if len(own) == 0 {
		return s.windowsOn("", text)
	}

	first := s.windowsOn(own[0], text)
	differ := false
	var byTopic []client.FlowWindow
	for _, topic := range own {
		windows := s.windowsOn(topic, text)
		differ = differ || !slices.Equal(windows, first)
		for _, w := range windows {
			w.Topic = topic
			byTopic = append(byTopic, w)
		}
	}
	if differ {
		return byTopic
	}
	return first
}

// windowsOn returns a flow's windows on a raw topic, which may be "".
func (s *server) windowsOn(topic, scope string) []client.FlowWindow {
	windows := []client.FlowWindow{}
	entry, _ := s.cfg.Flows.Set.TopicFor(s.cfg.Flows.Router, topic) // the callers have checked it
	flow, _ := explain.OfFlowOn(s.cfg.Flows.Set, entry, scope, "")
	for _, setting := range flow.Settings {
		if setting.Name == "window" {
			windows = append(windows, client.FlowWindow{Keys: setting.Keys, Window: fmt.Sprint(setting.Value)})
		}
	}
	return windows
}
