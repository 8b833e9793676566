package processor

import (
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// replacedTopic is a raw topic of this group that was replaced together with its clean topic, and
// is not yet retired. Only its retirement shows whether the ledger agrees with clean. Otherwise:
//
//	K reaches clean from topic A, and the site is lost
//	PostgreSQL is restored from before K
//	topic B is retired and starts, so a resend of K on B is NEW
type replacedTopic struct {
	route *topics.Route
	id    ledger.TopicID
	// withCluster is true if none of its outputs has survived. Otherwise it was only recreated,
	// and the other topics go on.
	withCluster bool
}

// findReplaced leaves out a topic whose successor has a position, because that is being filtered.
func findReplaced(ctx context.Context, adm *kadm.Client, cfg *Config, all positions) ([]replacedTopic, error) {
	routes := map[*ledger.PartitionState]*topics.Route{}
	names := map[string]bool{}
	positioned := map[ledger.TopicID]bool{}
	for _, row := range all {
		positioned[row.Partition.Topic] = true
		route, err := cfg.Router.Route(row.Topic)
		if err != nil || row.Retired || row.Group != cfg.Group {
			continue
		}
		routes[row] = route
		for _, name := range append(route.Known(), route.Raw) {
			names[name] = true
		}
	}
	layout, err := topics.FetchLayout(ctx, adm, slices.Collect(maps.Keys(names))...)
	if err != nil {
		return nil, err
	}

	var replaced []replacedTopic
	for row, route := range routes {
		successor, _ := layout.ID(route.Raw)
		if layout.Mirrors(row, route.Raw, route.Clean) && !positioned[successor] {
			replaced = append(replaced, replacedTopic{route: route, id: row.Partition.Topic, withCluster: !hasAnyOutput(layout, row, route)})
		}
	}
	return replaced, nil
}

// hasAnyOutput reports whether a topic that the position has written to still exists.
func hasAnyOutput(layout *topics.Layout, row *ledger.PartitionState, route *topics.Route) bool {
	return slices.ContainsFunc(route.Known(), func(name string) bool {
		id, exists := layout.ID(name)
		return exists && row.Outputs[name] != nil && !row.Outputs.Replaced(name, id)
	})
}

// awaitedBy returns NAME@ID of a replaced topic that can feed a ledger scope of the route, or "".
func awaitedBy(route *topics.Route, replaced []replacedTopic) (old string) {
	for _, r := range replaced {
		sharesTenant := route.Tenant == "" || r.route.Tenant == "" || route.Tenant == r.route.Tenant
		if r.route.Raw == route.Raw || r.withCluster && sharesTenant {
			old = max(old, r.route.Raw+"@"+r.id.String()) // the same one each time
		}
	}
	return old
}
