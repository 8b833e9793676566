package topics

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/internal/core/acl"
)

// Mismatches reports duplicates and dead-letter topics with fewer partitions than
// a raw topic, and outputs whose max.message.bytes, if readable, is below
// maxRecordBytes + Overhead. brokers (host:port) appear in the repair commands. If
// a request fails, it returns partial results with the error.
func (l *Layout) Mismatches(ctx context.Context, adm *kadm.Client, brokers []string, maxRecordBytes int64, routes ...*Route) ([]Mismatch, error) {
	raws, outs := l.pairs(routes)
	err := l.sizes(ctx, adm, outs)
	c := comparison{plan: &Plan{MaxRecordBytes: maxRecordBytes, Bootstrap: strings.Join(brokers, ",")}}
	for _, out := range outs {
		if out.role != roleClean {
			c.fewer(out, raws)
		}
		c.size(out)
	}
	return append(c.notes, c.found...), err
}

// pairs returns the raw topics by name and their existing outputs, sorted.
func (l *Layout) pairs(routes []*Route) (raws map[string]*topicState, outs []*topicState) {
	raws = map[string]*topicState{}
	byName := map[string]*topicState{}
	for _, route := range routes {
		raws[route.Raw] = &topicState{name: route.Raw, partitions: l.Count(route.Raw)}
		for _, name := range l.Outputs(route) {
			if byName[name] == nil {
				r := roleDuplicates // or dead-letter: they are compared alike
				if name == route.Clean {
					r = roleClean
				}
				byName[name] = &topicState{name: name, role: r, present: true, partitions: l.Count(name)}
				outs = append(outs, byName[name])
			}
			byName[name].raw = append(byName[name].raw, route.Raw)
		}
	}
	slices.SortFunc(outs, func(a, b *topicState) int { return strings.Compare(a.name, b.name) })
	return raws, outs
}

// sizes fetches max.message.bytes where the ACLs allow it.
func (l *Layout) sizes(ctx context.Context, adm *kadm.Client, states []*topicState) error {
	byName := map[string]*topicState{}
	var names []string
	for _, t := range states {
		if right := (acl.Entry{Resource: acl.Topic, Name: acl.Named(t.name), Operation: acl.DescribeConfigs}); len(l.Lacks(acl.List{right})) == 0 {
			byName[t.name] = t
			names = append(names, t.name)
		}
	}
	if len(names) == 0 {
		return nil // kadm treats an empty list as all topics
	}
	configs, err := adm.DescribeTopicConfigs(ctx, names...)
	if err != nil {
		return fmt.Errorf("reading max.message.bytes of outputs: %w", err)
	}
	for _, c := range configs {
		for _, kv := range c.Configs {
			if t := byName[c.Name]; t != nil && c.Err == nil && kv.Key == cfgMaxBytes {
				t.settings = map[string]string{cfgMaxBytes: kv.MaybeValue()}
			}
		}
	}
	return nil
}
