package api

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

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

// anyName stands for a tenant or flow that has no rule of its own.
const anyName = "any"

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
	tenant, _ := c.OnlyTenant()
	for _, l := range s.cfg.Console.TopicLines(s.cfg.Flows.Set, used...) {
		route, err := s.cfg.Flows.Router.Route(l.Topic)
		if err != nil { // the line that stands for all other topics
			continue
		}
		if c.AllTenants() || slices.Contains(used, l.Topic) || route.Fixed() && c.MayTenant(route.Scope.Tenant) {
			out.Body.Items = append(out.Body.Items, s.lineOf(&l, route, tenant))
		}
	}
	return out, nil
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

// lineOf adds the tenant and the windows. tenant is the caller's, or "".
func (s *server) lineOf(l *config.TopicLine, route *topics.Route, tenant string) client.TopicLine {
	line := client.TopicLine{
		Topic: l.Topic, Listed: l.Listed, ID: l.ID, Compared: l.Compared, Clean: l.Clean,
		Tenant: config.TenantOf(route), Flow: cmp.Or(route.Scope.Flow, route.Flow),
	}
	if route.Fixed() {
		line.Scope = route.Scope.String()
	}

	typical := cmp.Or(route.Tenant, tenant, anyName) + ":" + cmp.Or(route.Flow, anyName)
	line.Windows = s.windowsOn(l.Topic, cmp.Or(line.Scope, typical))
	return line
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
