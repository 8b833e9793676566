package topics

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"dedupledger/ledger"
)

// ErrNoTopicIDs means that the brokers report no topic IDs (KIP-516). The ledger
// identifies records by them, so all topics would share their positions.
var ErrNoTopicIDs = errors.New("the brokers report no topic IDs; Kafka 3.6 or later is needed, with inter.broker.protocol.version at least 2.8")

// Layout is a snapshot of the IDs, partition counts and permitted operations of
// raw and output topics. A recreated topic has a new ID.
type Layout struct {
	topics map[string]topicInfo
	names  map[ledger.TopicID]string
	hidden map[string]bool // describing was denied, so existence is unknown
}

type topicInfo struct {
	id         ledger.TopicID
	partitions int32
	replicas   int
	allowed    []kadm.ACLOperation // empty if the broker does not report them
}

// Count returns the partition count, or 0 for a missing topic.
func (l *Layout) Count(topic string) int32 { return l.topics[topic].partitions }

// ID returns the topic ID, or false for a missing topic.
func (l *Layout) ID(topic string) (ledger.TopicID, bool) {
	info, ok := l.topics[topic]
	return info.id, ok
}

// Name returns the topic's name, or the ID as text if it is not in the layout.
func (l *Layout) Name(id ledger.TopicID) string {
	if name, ok := l.names[id]; ok {
		return name
	}
	return id.String()
}

func (l *Layout) has(topic string) bool {
	_, ok := l.topics[topic]
	return ok
}

func (l *Layout) add(topic string, info topicInfo) {
	l.topics[topic] = info
	l.names[info.id] = topic
}

func newLayout() *Layout {
	return &Layout{topics: map[string]topicInfo{}, names: map[ledger.TopicID]string{}, hidden: map[string]bool{}}
}

// LayoutOf builds a layout from topics listed with their authorized operations. It
// skips topics with errors.
func LayoutOf(listed kadm.TopicDetails) *Layout {
	l := newLayout()
	for name, t := range listed {
		if t.Err == nil {
			l.add(name, infoOf(t))
		}
	}
	return l
}

// FetchLayout fetches the named topics, bypassing the client's cache. Missing
// topics are omitted and never auto-created.
func FetchLayout(ctx context.Context, adm *kadm.Client, topics ...string) (*Layout, error) {
	l := newLayout()
	if len(topics) == 0 {
		return l, nil // kadm treats an empty list as all topics
	}
	meta, err := freshMetadata(ctx, adm, topics...)
	switch {
	case errors.Is(err, kerr.TopicAuthorizationFailed):
		err = l.takeEach(ctx, adm, topics)
	case err == nil:
		err = l.take(meta)
	}
	if err != nil {
		return nil, err
	}
	return l, nil
}

// takeEach fetches topics one by one, because kadm fails the whole request if one
// is denied.
func (l *Layout) takeEach(ctx context.Context, adm *kadm.Client, topics []string) error {
	for _, name := range topics {
		meta, err := freshMetadata(ctx, adm, name)
		if errors.Is(err, kerr.TopicAuthorizationFailed) {
			l.hidden[name] = true
			continue
		}
		if err != nil {
			return err
		}
		if err := l.take(meta); err != nil {
			return err
		}
	}
	return nil
}

// FetchOutputs fetches the layout of raw topics and their outputs. Per-scope
// output names require listing every topic.
func FetchOutputs(ctx context.Context, adm *kadm.Client, routes []*Route) (*Layout, error) {
	var names []string
	for _, route := range routes {
		if route.PerScope() {
			return fetchMatching(ctx, adm, routes)
		}
		names = append(append(names, route.Raw), route.Known()...)
	}
	slices.Sort(names)
	return FetchLayout(ctx, adm, slices.Compact(names)...)
}

func fetchMatching(ctx context.Context, adm *kadm.Client, routes []*Route) (*Layout, error) {
	meta, err := freshMetadata(ctx, adm)
	if err != nil {
		return nil, err
	}
	maps.DeleteFunc(meta.Topics, func(name string, _ kadm.TopicDetail) bool {
		return !slices.ContainsFunc(routes, func(r *Route) bool { return name == r.Raw || r.MayWrite(name) })
	})
	l := newLayout()
	if err := l.take(meta); err != nil {
		return nil, err
	}
	// A full listing omits denied topics, so request the absent ones by name.
	var unseen []string
	for _, r := range routes {
		unseen = append(unseen, slices.DeleteFunc(append(r.Known(), r.Raw), l.has)...)
	}
	return l, l.Extend(ctx, adm, unseen...)
}

// freshMetadata bypasses the client's five-second cache by requesting authorized
// operations. Cached metadata could omit a new topic or return a stale ID.
func freshMetadata(ctx context.Context, adm *kadm.Client, topics ...string) (kadm.Metadata, error) {
	meta, err := adm.Metadata(kadm.WithAuthorizedOps(ctx), topics...)
	if err != nil {
		return kadm.Metadata{}, fmt.Errorf("fetching Kafka topic metadata: %w", err)
	}
	return meta, nil
}

func (l *Layout) take(meta kadm.Metadata) error {
	for name, t := range meta.Topics {
		switch {
		case errors.Is(t.Err, kerr.UnknownTopicOrPartition):
			continue
		case t.Err != nil:
			return fmt.Errorf("fetching Kafka metadata of topic %q: %w", name, t.Err)
		case t.ID == kadm.TopicID{}:
			return fmt.Errorf("topic %q: %w", name, ErrNoTopicIDs)
		}
		l.add(name, infoOf(t))
	}
	return nil
}

func infoOf(t kadm.TopicDetail) topicInfo {
	return topicInfo{
		id: ledger.TopicID(t.ID), partitions: int32(len(t.Partitions)), replicas: replicas(t), //nolint:gosec // Kafka counts them in int32
		allowed: t.AuthorizedOperations,
	}
}

func replicas(t kadm.TopicDetail) int {
	for _, p := range t.Partitions {
		return len(p.Replicas)
	}
	return 0
}

// Outputs returns a route's existing output topics for all scopes, sorted.
func (l *Layout) Outputs(route *Route) []string {
	var names []string
	for name := range l.topics {
		if route.MayWrite(name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// Complete reports whether a raw topic and its required outputs exist.
func (l *Layout) Complete(route *Route) bool {
	return !slices.ContainsFunc(append(route.Known(), route.Raw), func(name string) bool { return l.Count(name) == 0 })
}

// Extend fetches the topics and adds those that exist.
func (l *Layout) Extend(ctx context.Context, adm *kadm.Client, topics ...string) error {
	more, err := FetchLayout(ctx, adm, topics...)
	if err != nil {
		return err
	}
	for name, info := range more.topics {
		l.add(name, info)
		delete(l.hidden, name)
	}
	maps.Copy(l.hidden, more.hidden)
	return nil
}

// MissingError lists a raw topic's missing outputs and, for per-scope names, the
// scopes that need them.
type MissingError struct {
	Raw     string
	Missing []string
	Scopes  []Scope
}

func (e *MissingError) Error() string {
	return fmt.Sprintf("raw topic %q: output topic missing: %s. To add a new topic whose records have an ID, use dedup init with --id. "+
		"Otherwise create with: dedup topics ensure %s%s",
		e.Raw, strings.Join(e.Missing, ", "), e.Raw, scopeFlags(e.Scopes))
}

// scopeFlags formats scopes as flags of `dedup topics ensure`.
func scopeFlags(scopes []Scope) string {
	var b strings.Builder
	for _, s := range scopes {
		b.WriteString(" --scope " + s.String())
	}
	return b.String()
}

// RouteError means that a raw topic has no valid route. It wraps ErrRoute.
type RouteError struct {
	Raw string
	Err error
}

func (e *RouteError) Error() string { return e.Err.Error() }
func (e *RouteError) Unwrap() error { return e.Err }

// Check returns the layout of the raw topics and their outputs. The error joins a
// *DeniedError, *MissingError or *RouteError for each affected raw topic; the
// others remain usable. A nil layout means that the request failed. A missing raw
// topic is not an error.
func Check(ctx context.Context, adm *kadm.Client, r *Router, raw ...string) (*Layout, error) {
	var routes []*Route
	var errs []error
	for _, topic := range raw {
		route, err := r.Route(topic)
		if err != nil {
			errs = append(errs, &RouteError{Raw: topic, Err: err})
			continue
		}
		routes = append(routes, route)
	}
	layout, err := FetchOutputs(ctx, adm, routes)
	if err != nil {
		return nil, err
	}
	for _, route := range routes {
		known := route.Known()
		if denied := layout.denied(route.Raw, known); denied != nil {
			errs = append(errs, denied)
		}
		missing := slices.DeleteFunc(known, func(name string) bool { return layout.has(name) || layout.hidden[name] })
		if len(missing) > 0 {
			errs = append(errs, &MissingError{Raw: route.Raw, Missing: missing})
		}
	}
	return layout, errors.Join(errs...)
}
