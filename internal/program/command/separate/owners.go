package separate

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/topics"
)

// The owner of an output is the scope that today's configuration gives its record. A topic whose entry
// says where its tenant is can have had several scopes before, which its outputs name.

// formerScopes has the owners of the deliveries of each scope that the topic no longer uses.
type formerScopes map[topics.Scope]map[topics.Scope]bool

func (f formerScopes) sorted() []topics.Scope {
	return slices.SortedFunc(maps.Keys(f), func(a, b topics.Scope) int { return cmp.Compare(a.String(), b.String()) })
}

// ownerOf returns the zero Scope if the record does not tell.
func (s *separation) ownerOf(ctx context.Context, out *kgo.Record) (topics.Scope, error) {
	text := string(out.Key)
	if s.route.TenantFrom != "" && s.ScopeOf != nil {
		var err error
		text, err = s.ScopeOf(ctx, &kgo.Record{Topic: s.Topic, Key: out.Key, Value: out.Value, Headers: topics.InputHeaders(out)})
		if err != nil {
			return topics.Scope{}, fmt.Errorf("reading the tenant of %s/%d/%d: %w", out.Topic, out.Partition, out.Offset, err)
		}
	}
	owner, _ := topics.ParseScope(text)
	return owner, nil
}

// findFormerScopes must be called first.
func (s *separation) findFormerScopes(ctx context.Context) error {
	s.former = formerScopes{}
	if s.route.TenantFrom == "" {
		if s.route.Fixed() || !slices.Contains(s.Config.Topics.ScopeFrom, topics.ScopeFromKey) {
			return fmt.Errorf("this configuration takes the tenants of %s neither from its record keys nor by its entry; "+
				"edit it first (docs/operator/separate-tenants.md)", s.Topic)
		}
		s.former[s.OldScope] = nil
		return nil
	}

	err := s.eachOutput(ctx, s.route.Clean, func(o *output) error {
		if o.Scope == o.owner {
			return nil
		}
		if s.former[o.Scope] == nil {
			s.former[o.Scope] = map[topics.Scope]bool{}
		}
		s.former[o.Scope][o.owner] = true
		return nil
	})
	if err != nil {
		return err
	}
	for _, scope := range s.former.sorted() {
		if s.scopes[scope] {
			return fmt.Errorf("%s has the keys of other tenants, which would go on holding back its own messages; "+
				"give the entry of %s another flow, activate that, and repeat this command", scope, s.Topic)
		}
	}
	if !s.scopes[s.OldScope] && s.former[s.OldScope] == nil {
		s.former[s.OldScope] = nil
	}
	return nil
}

func (s *separation) isFormer(scope topics.Scope) bool {
	_, is := s.former[scope]
	return is
}

// heirsOf returns the scopes that get the keys of a former one whose deliveries have left clean. If
// only its flow has changed, that is its tenant's alone.
func (s *separation) heirsOf(former topics.Scope) map[topics.Scope]bool {
	own := topics.Scope{Tenant: former.Tenant, Flow: s.route.Flow}
	owners := s.former[former]
	if len(owners) == 1 && owners[own] || len(owners) == 0 && s.scopes[own] && former.Tenant != topics.DefaultTenant {
		return map[topics.Scope]bool{own: true}
	}
	return s.scopes
}

// noteAllHeld reads the duplicates of the former scopes.
func (s *separation) noteAllHeld(ctx context.Context) error {
	var names []string
	for _, scope := range s.former.sorted() {
		names = append(names, s.route.Duplicates(scope))
	}
	slices.Sort(names)

	for _, name := range slices.Compact(names) {
		if err := s.eachOutput(ctx, name, s.noteHeld); err != nil {
			return err
		}
	}
	return nil
}

// noteOwnerless reports a held record of a former scope whose tenant was in the value that its output lacks.
func (s *separation) noteOwnerless(o *topics.Output) {
	if o.Reference && s.route.TenantFrom.InValue() && s.isFormer(o.Scope) {
		s.report.Undecided = append(s.report.Undecided, Undecided{
			Place: o.Origin.String(), Scope: o.Scope.String(), Why: "its copy has no value, so its tenant is unknown",
		})
	}
}
