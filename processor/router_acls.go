package processor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/acl"
	"dedupledger/topics"
)

// deniedError lists the topics on which a broker denied a write.
type deniedError struct {
	topics map[string]bool
	err    error // the first refusal
}

func (e *deniedError) Error() string {
	return fmt.Sprintf("writing to %s: %v", strings.Join(slices.Sorted(maps.Keys(e.topics)), ", "), e.err)
}

func (e *deniedError) Unwrap() error { return e.err }

// refusals collects the denied topics of one transaction. It needs no lock,
// because kgo calls promises serially.
type refusals struct{ topics map[string]bool }

func (r *refusals) promise(next func(*kgo.Record, error)) func(*kgo.Record, error) {
	return func(rec *kgo.Record, err error) {
		if errors.Is(err, kerr.TopicAuthorizationFailed) {
			if r.topics == nil {
				r.topics = map[string]bool{}
			}
			r.topics[rec.Topic] = true
		}
		next(rec, err)
	}
}

// isDenied reports whether err is a missing Kafka ACL. Startup checks all ACLs, so
// it was revoked since and the filter waits for its return.
func isDenied(err error) bool {
	for _, e := range []error{
		kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed,
		kerr.TransactionalIDAuthorizationFailed, kerr.ClusterAuthorizationFailed,
	} {
		if errors.Is(err, e) {
			return true
		}
	}
	return false
}

// blockDenied blocks the partitions with an output for a denied topic. Their
// records stay uncommitted and in order, and the other partitions continue.
func (rt *router) blockDenied(b *batch, outs []*kgo.Record, denied map[string]acl.List) {
	lacks := map[*part]acl.List{}
	for i := range b.items {
		p := b.items[i].part
		for _, r := range denied[outs[i].Topic] {
			if !slices.Contains(lacks[p], r) {
				lacks[p] = append(lacks[p], r)
			}
		}
	}
	for p, acls := range lacks {
		if p.phase != blocked {
			p.lacks = acls
			rt.assigned.block(p, blockedACLs, rt.deniedMessage(p, acls))
		}
	}
}

// missingACLs returns WRITE and any other missing ACL for each denied topic. No
// other check covers a per-scope topic that cannot be described.
func (rt *router) missingACLs(ctx context.Context, denied map[string]bool) map[string]acl.List {
	names := slices.Sorted(maps.Keys(denied))
	// Leave rt.layout alone: lookUp must detect any other change.
	now, err := topics.FetchLayout(ctx, rt.kafka.adm, names...)
	if err != nil {
		rt.log.Debug("checking ACLs on output topics failed", "error", err)
	}
	lacks := map[string]acl.List{}
	for _, name := range names {
		for _, r := range acl.Output(acl.Named(name)) {
			knownMissing := err == nil && len(now.Lacks(acl.List{r})) > 0
			if r.Operation == acl.Write || knownMissing {
				lacks[name] = append(lacks[name], r)
			}
		}
	}
	return lacks
}

// hidden returns the ACLs needed on the topics that cannot be described.
func (rt *router) hidden(names []string) map[string]acl.List {
	lacks := map[string]acl.List{}
	for _, name := range names {
		if rt.layout.Hidden(name) {
			lacks[name] = acl.Output(acl.Named(name))
		}
	}
	return lacks
}

// lookForHidden requests, by name, the topics that blocked partitions wait for. In
// a full listing a denied topic looks like a missing one.
func (rt *router) lookForHidden(ctx context.Context, waiting []*part) error {
	var names []string
	add := func(name string) {
		if rt.layout.Count(name) == 0 && !rt.layout.Hidden(name) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	for _, p := range waiting {
		for _, r := range p.lacks {
			add(r.Name.Text)
		}
		if p.needs != nil {
			for _, name := range p.needs.Missing {
				add(name)
			}
		}
	}
	if err := rt.extend(ctx, names); err != nil {
		return fmt.Errorf("looking for output topics: %w", err)
	}
	return nil
}

// stillLacks returns the ACLs that a blocked partition is still missing.
func (rt *router) stillLacks(p *part) acl.List {
	p.lacks = rt.layout.Lacks(p.lacks)
	return p.lacks
}

func (rt *router) deniedMessage(p *part, lacks acl.List) string {
	return (&topics.DeniedError{Raw: p.topic, Rights: lacks}).Error() + "; grant: " + strings.Join(rt.cfg.Principal.Commands(lacks), " && ")
}

// stopsFor reports whether missing ACLs block the partition. Once blocked, it
// waits for all of them. Otherwise a readable partition runs until a record needs
// a denied topic.
func (p *part) stopsFor(denied *topics.DeniedError) bool {
	if denied == nil {
		return false
	}
	alreadyBlocked := p.phase == blocked && p.reason == blockedACLs
	return denied.Unread || alreadyBlocked
}
