package doctor

import (
	"context"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/internal/core/consumergroup"
)

const areaGroup = "group"

// Group is the filter's consumer group.
type Group struct {
	Name, State string // State is Dead if the group does not exist
	Members     []Member
}

// Member is a member of the consumer group.
type Member struct{ Client, Host string }

// AskGroup describes the group.
func AskGroup(ctx context.Context, adm *kadm.Client, name string) (Group, error) {
	d, err := consumergroup.Describe(ctx, adm, name)
	if err != nil {
		return Group{}, err
	}
	g := Group{Name: name, State: d.State}
	for _, m := range d.Members {
		g.Members = append(g.Members, Member{Client: m.ClientID, Host: m.ClientHost})
	}
	return g, nil
}

// startFilter is the repair of an empty group.
const startFilter = "dedup run"

const awaitRebalance = "run dedup doctor again in a moment"

// Judge reports foreign members, a rebalance or an empty group.
func (g *Group) Judge() (fs Findings) {
	for _, m := range g.Members {
		if !consumergroup.IsFilter(m.Client) {
			fs.add(Fail, areaGroup, "give that client a group of its own", "%s has a member that is not a filter: client %q at %s. Its partitions are not being filtered", g.Name, m.Client, strings.TrimPrefix(m.Host, "/"))
		}
	}
	switch g.State {
	case "PreparingRebalance", "CompletingRebalance", "Assigning", "Reconciling":
		fs.add(Warn, areaGroup, awaitRebalance, "%s is rebalancing (%s), %s", g.Name, g.State, counted(len(g.Members), "member"))
	case "Empty", "Dead":
		fs.add(Warn, areaGroup, startFilter, "%s has no member: no filter is running, so lag is growing", g.Name)
	}
	return fs.orOK(areaGroup, "%s is %s, %s", g.Name, strings.ToLower(g.State), counted(len(g.Members), "session"))
}

// FilterRuns reports whether the findings have seen members in the filter's group.
func (fs Findings) FilterRuns() bool {
	return slices.ContainsFunc(fs, func(f Finding) bool { return f.Area == areaGroup && (f.Level == OK || f.Repair == awaitRebalance) })
}
