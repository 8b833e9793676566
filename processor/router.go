package processor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// router knows the output topics of each raw topic, with their partitions and ACLs. It blocks a
// partition whose outputs cannot be written.
type router struct {
	*env
	assigned *assignment

	layout *topics.Layout
	routes map[string]*topics.Route   // by raw topic; the decoders read it, so it changes only between batches
	build  map[string]*topics.Builder // by raw topic
	ids    map[string]ledger.TopicID  // the topic IDs that this client consumes
	arena  topics.Arena               // holds the outputs of one batch, until its commit has ended
}

// errRecreated means that a raw topic was deleted and recreated. A client never
// adopts a new topic ID, so the session must be rebuilt.
var errRecreated = errors.New("raw topic was created again under the same name")

// lookUp refreshes topic metadata and returns the waiting partitions whose output
// topics are usable.
func (rt *router) lookUp(ctx context.Context, waiting []*part) ([]*part, error) {
	all := slices.Collect(maps.Values(rt.assigned.parts))
	layout, err := topics.Check(ctx, rt.kafka.adm, rt.cfg.Router, topicNames(all)...)
	if layout == nil {
		return nil, fmt.Errorf("checking topics: %w", err)
	}
	was := rt.layout
	rt.layout = layout
	faults := map[string]error{} // by raw topic
	denied := map[string]*topics.DeniedError{}
	for err := range joined(err) {
		var missing *topics.MissingError
		var route *topics.RouteError
		var lacking *topics.DeniedError
		switch {
		case errors.As(err, &missing):
			faults[missing.Raw] = err
		case errors.As(err, &route):
			faults[route.Raw] = err
		case errors.As(err, &lacking):
			denied[lacking.Raw] = lacking
		}
	}
	if err := rt.lookForHidden(ctx, waiting); err != nil {
		return nil, err
	}
	if err := rt.proc.names.refresh(ctx, rt.kafka.adm, rt.cfg.Router); err != nil {
		return nil, err
	}
	if err := rt.follow(was, faults); err != nil {
		return nil, err
	}
	var ready []*part
	for _, p := range waiting {
		id, ok := layout.ID(p.topic)
		switch {
		case p.stopsFor(denied[p.topic]):
			rt.assigned.block(p, blockedACLs, rt.deniedMessage(p, denied[p.topic].Rights))
		case unroutable(faults[p.topic]): // such a topic is not in the layout
			rt.assigned.block(p, blockedTopics, faults[p.topic].Error())
		case !ok || p.partition >= layout.Count(p.topic):
			rt.assigned.block(p, blockedTopics, fmt.Sprintf("raw topic %q does not exist", p.topic))
		case len(rt.stillLacks(p)) > 0:
			rt.assigned.block(p, blockedACLs, rt.deniedMessage(p, p.lacks))
		case faults[p.topic] != nil:
			rt.assigned.block(p, blockedTopics, faults[p.topic].Error())
		case rt.stillAbsent(p):
			rt.assigned.block(p, blockedTopics, p.needs.Error())
		default:
			if was, known := rt.ids[p.topic]; known && was != id {
				return nil, fmt.Errorf("%w: %q", errRecreated, p.topic)
			}
			rt.ids[p.topic] = id
			p.identify(id)
			if rt.routes[p.topic] == nil {
				if err := rt.prepare(p.topic); err != nil {
					return nil, err
				}
				rt.warnCounts(nil, rt.routes[p.topic])
			}
			ready = append(ready, p)
		}
	}
	rt.warnMismatches(ctx)
	return ready, nil
}

func unroutable(err error) bool {
	_, ok := errors.AsType[*topics.RouteError](err)
	return ok
}

// follow applies a new layout to the topics already being filtered. If partition
// counts changed or an output was replaced, their partitions go back to pending, so
// that the row lists new output partitions before they are used.
func (rt *router) follow(was *topics.Layout, faults map[string]error) error {
	for raw, route := range rt.routes {
		usable := faults[raw] == nil && rt.layout.Complete(route)
		same := usable && was != nil && sameTopics(was, rt.layout, route)
		if usable {
			if err := rt.prepare(raw); err != nil {
				return err
			}
			rt.warnCounts(was, route)
		}
		if same {
			continue
		}
		var stopped []*part
		for _, p := range rt.assigned.parts {
			if p.topic == raw && p.phase == running {
				p.retry(0)
				stopped = append(stopped, p)
			}
		}
		rt.kafka.pause(stopped)
	}
	return nil
}

// sameTopics reports whether a route's partition counts and output topic IDs are
// unchanged. It ignores newly created topics.
func sameTopics(was, is *topics.Layout, route *topics.Route) bool {
	for _, topic := range was.Outputs(route) {
		old, _ := was.ID(topic)
		if now, _ := is.ID(topic); now != old || was.Count(topic) != is.Count(topic) {
			return false
		}
	}
	return was.Count(route.Raw) == is.Count(route.Raw)
}

// warnCounts warns, once per change, if a raw topic and its clean topic differ in
// partition count.
func (rt *router) warnCounts(was *topics.Layout, route *topics.Route) {
	raw, clean := rt.layout.Count(route.Raw), rt.layout.Count(route.Clean)
	unchanged := was != nil && was.Count(route.Raw) == raw && was.Count(route.Clean) == clean
	if raw == clean || unchanged {
		return
	}
	rt.proc.warnOnce(fmt.Sprintf("%s %d %d", route.Raw, raw, clean), func() {
		small, count := topics.Grow(route.Raw, raw, route.Clean, clean)
		repair := topics.GrowCommand(rt.cfg.Brokers, small, count)
		if route.Fixed() && small == route.Raw { // more partitions would move the keys of its other consumers
			repair = "see dedup topics check"
		}
		rt.log.Warn("the clean and raw topics have different partition counts: some outputs may be partitioned by record key, so only order per key is certain",
			"topic", route.Raw, "partitions", raw, "clean", route.Clean, "clean_partitions", clean,
			"repair", repair)
	})
}

// warnMismatches warns once about each output with too few partitions or too small
// a size limit. Neither a mismatch nor a failed check stops the filter.
func (rt *router) warnMismatches(ctx context.Context) {
	routes := slices.Collect(maps.Values(rt.routes))
	found, err := rt.layout.Mismatches(ctx, rt.kafka.adm, rt.cfg.Brokers, rt.cfg.MaxRecord, routes...)
	if err != nil {
		rt.log.Debug("checking output topic settings failed", "error", err)
	}
	for _, m := range found {
		rt.proc.warnOnce(m.Topic+" "+m.Text, func() {
			rt.log.Warn("an output topic's settings do not match its raw topics", "topic", m.Topic, "why", m.Text, "repair", m.Repair)
		})
	}
}

// prepare creates the route and output builder of a raw topic.
func (rt *router) prepare(raw string) (err error) {
	if rt.routes[raw], err = rt.cfg.Router.Route(raw); err != nil {
		return fmt.Errorf("outputs of %q: %w", raw, err)
	}
	if rt.build[raw], err = topics.NewBuilder(rt.routes[raw], rt.layout, rt.proc.names.of); err != nil {
		return fmt.Errorf("preparing outputs: %w", err)
	}
	rt.build[raw].Use(&rt.arena)
	return nil
}

// extend adds those of the topics that exist to the layout.
func (rt *router) extend(ctx context.Context, names []string) error {
	return rt.layout.Extend(ctx, rt.kafka.adm, names...)
}

// releaseOutputs lets the next batch reuse the memory of the last one's outputs.
func (rt *router) releaseOutputs() { rt.arena.Reset() }

// unknown returns the output topics that are not in the layout.
func (rt *router) unknown(outs []*kgo.Record) (names []string) {
	for out := range lastOfRuns(outs) {
		if rt.layout.Count(out.Topic) == 0 && !slices.Contains(names, out.Topic) {
			names = append(names, out.Topic)
		}
	}
	return names
}

// redirectDeadLetters sends dead letters whose topic does not exist to the unknown
// tenant's. A mistyped tenant would otherwise block the partition.
func (rt *router) redirectDeadLetters(b *batch, outs []*kgo.Record) {
	for i, out := range outs {
		it := &b.items[i]
		if it.verdict != ledger.Invalid || it.observed() || rt.layout.Count(out.Topic) > 0 || rt.layout.Hidden(out.Topic) {
			continue
		}
		fallback := rt.routes[it.part.topic].DeadLetter(topics.Scope{})
		rt.proc.warnOnce("redirected "+it.part.topic, func() {
			rt.log.Warn("a dead-letter topic does not exist; using the unknown tenant's", "place", addressOf(it), "missing", out.Topic, "topic", fallback)
		})
		out.Topic = fallback
		out.Partition = topics.Partition(it.rec.Key, it.rec.Partition, rt.layout.Count(it.part.topic), rt.layout.Count(fallback))
	}
}

// blockUnwritable blocks the partitions with an output for one of the unknown topics.
func (rt *router) blockUnwritable(b *batch, outs []*kgo.Record, unknown []string) {
	rt.blockDenied(b, outs, rt.hidden(unknown))
	for p, m := range rt.missing(b, outs) {
		p.needs = m
		rt.assigned.block(p, blockedTopics, m.Error())
	}
}

func (rt *router) missing(b *batch, outs []*kgo.Record) map[*part]*topics.MissingError {
	missing := map[*part]*topics.MissingError{}
	for i, out := range outs {
		it := &b.items[i]
		m := missing[it.part]
		mayExist := rt.layout.Count(out.Topic) > 0 || rt.layout.Hidden(out.Topic)
		listed := m != nil && slices.Contains(m.Missing, out.Topic)
		if mayExist || listed {
			continue
		}
		if m == nil {
			m = &topics.MissingError{Raw: it.part.topic}
			missing[it.part] = m
		}
		m.Missing = append(m.Missing, out.Topic)
		if scope, err := topics.ParseScope(it.reg.TenantFlow); err == nil && !slices.Contains(m.Scopes, scope) {
			m.Scopes = append(m.Scopes, scope)
		}
	}
	return missing
}

// stillAbsent reports whether a topic that a blocked partition needs is still
// missing.
func (rt *router) stillAbsent(p *part) bool {
	if p.needs != nil && slices.ContainsFunc(p.needs.Missing, func(topic string) bool { return rt.layout.Count(topic) == 0 && !rt.layout.Hidden(topic) }) {
		return true
	}
	p.needs = nil
	return false
}

// joined lists the errors of a join, or the error itself.
func joined(err error) func(func(error) bool) {
	return func(yield func(error) bool) {
		if many, ok := err.(interface{ Unwrap() []error }); ok {
			for _, e := range many.Unwrap() {
				if !yield(e) {
					return
				}
			}
			return
		}
		if err != nil {
			yield(err)
		}
	}
}
