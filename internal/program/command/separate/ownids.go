package separate

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// With --own-ids, one clean topic leaves the flows whose keys it has shared with other clean topics.
// PostgreSQL moves its rows, and ownids_held.go has the filter judge again what either side has held back.

// Sharing is what --own-ids needs of the ledger.
type Sharing interface {
	// Destinations lists the ledger scopes of all flows that have several raw topics.
	Destinations(ctx context.Context) ([]ledger.Destination, error)
	// Move gives raw topics these ledger scopes, by tenant:flow, and returns the number of rows that it has moved.
	Move(ctx context.Context, rawTopics []string, scopeOf map[string]string) (int64, error)
	// AwaitOutputs returns once the records that are registered now have their outputs.
	AwaitOutputs(ctx context.Context, rawTopics []string) error
}

// OwnIDsReport is the result of RunOwnIDs.
type OwnIDsReport struct {
	DryRun bool   `json:"dryRun"`
	Clean  string `json:"clean"`
	Flows  int    `json:"flows"`
	Moved  int64  `json:"moved"` // ledger rows; 0 in a dry run
	// These are as in Report.
	Resent    []string    `json:"resent"`
	Obsolete  []string    `json:"obsolete"`
	Undecided []Undecided `json:"undecided"`
}

// parting is the state of one run.
type parting struct {
	*separation
	scopeOf map[string]string        // the new ledger scopes, by tenant:flow
	routes  map[string]*topics.Route // of the raw topics that have those flows
}

// RunOwnIDs can be repeated, and the filters can keep running. It uses no import.
func RunOwnIDs(ctx context.Context, o *Options, l Sharing) (*OwnIDsReport, error) {
	s := &separation{Options: o}
	s.report = Report{Resent: []string{}, Obsolete: []string{}, Undecided: []Undecided{}}
	if err := s.open(); err != nil {
		return nil, err
	}
	defer s.kafka.Close()

	all, err := l.Destinations(ctx)
	if err != nil {
		return nil, err
	}
	p := s.findShared(all)
	if len(p.scopeOf) == 0 {
		return nil, fmt.Errorf("%s shares no flow with a topic that has another clean topic, except by a namespace", s.Topic)
	}

	report := &OwnIDsReport{DryRun: o.DryRun, Clean: s.route.Clean, Flows: len(p.scopeOf)}
	rawTopics := slices.Sorted(maps.Keys(p.routes))
	if !o.DryRun {
		leaving := slices.DeleteFunc(slices.Clone(rawTopics), func(topic string) bool { return !s.leaves(topic) })
		report.Moved, err = l.Move(ctx, leaving, p.scopeOf)
		if err != nil {
			return nil, err
		}
		if err := l.AwaitOutputs(ctx, rawTopics); err != nil {
			return nil, err
		}
	}

	err = p.resendCrossed(ctx, rawTopics)
	report.Resent = s.report.Resent
	report.Obsolete = s.report.Obsolete
	report.Undecided = s.report.Undecided
	return report, err
}

// leaves reports whether a raw topic feeds the clean topic that gets its own IDs.
func (s *separation) leaves(topic string) bool {
	clean, err := s.router.Clean(topic)
	return err == nil && clean == s.route.Clean
}

// findShared selects the flows in which another clean topic has the flow's own scope. That includes
// those that an earlier run has moved.
func (s *separation) findShared(all []ledger.Destination) *parting {
	taken := map[string]bool{}
	for _, d := range all {
		if d.Scope == d.TenantFlow && s.router.IsRaw(d.Topic) && !s.leaves(d.Topic) {
			taken[d.TenantFlow] = true
		}
	}

	p := &parting{separation: s, scopeOf: map[string]string{}, routes: map[string]*topics.Route{}}
	keyer := rules.NewKeyer(s.rules).OnTopic(s.Topic)
	for _, d := range all {
		switch {
		case !taken[d.TenantFlow] || !s.leaves(d.Topic) || keyer.HasNamespace(d.TenantFlow, ""):
		case d.Scope != d.TenantFlow:
			p.scopeOf[d.TenantFlow] = d.Scope
		case p.scopeOf[d.TenantFlow] == "":
			p.scopeOf[d.TenantFlow] = s.route.FurtherScope(d.TenantFlow)
		}
	}

	for _, d := range all {
		if route, err := s.router.Route(d.Topic); err == nil && p.scopeOf[d.TenantFlow] != "" {
			p.routes[d.Topic] = route
		}
	}
	return p
}
