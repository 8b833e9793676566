package topics

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

// Overhead is the room that output topics need above max_record_bytes for the key,
// headers and batch framing.
const Overhead = 64 << 10

// The topic settings of Kafka that Ensure sets and compares.
const (
	cfgCleanup   = "cleanup.policy"
	cfgRetention = "retention.ms"
	cfgMaxBytes  = "max.message.bytes"
	cfgMinISR    = "min.insync.replicas"
	cfgTimeType  = "message.timestamp.type"
	cfgAfterMax  = "message.timestamp.after.max.ms"
	cfgBeforeMax = "message.timestamp.before.max.ms"
	cfgUnclean   = "unclean.leader.election.enable"
	cfgKeepBytes = "retention.bytes"
	// Only the items topic sets this.
	cfgCompactionLag = "max.compaction.lag.ms"
	// Kafka 3.x applies this limit where the two other timestamp limits are unlimited.
	cfgDifferenceMax = "message.timestamp.difference.max.ms"
)

var settingOrder = []string{cfgCleanup, cfgRetention, cfgMaxBytes, cfgMinISR, cfgTimeType, cfgAfterMax, cfgBeforeMax, cfgUnclean, cfgKeepBytes, cfgCompactionLag}

// Create holds the settings for new topics (topics.create). Partitions applies to
// raw topics, and to duplicates and dead-letter unless a raw topic has more. A
// clean topic gets its raw topic's count.
type Create struct {
	Partitions          int32
	Replication         int16
	RawRetention        time.Duration
	CleanRetention      time.Duration
	DuplicatesRetention time.Duration
	DeadLetterRetention time.Duration
}

// Plan describes the topics that Ensure creates or checks.
type Plan struct {
	Router         *Router
	Raw            []string // raw topics to create; existing matches are included too
	Scopes         []Scope  // scopes whose per-scope outputs are created
	MaxRecordBytes int64
	Create         Create
	Operator       bool   // include the operator topic and the items topic
	CheckOnly      bool   // only report missing topics, with the commands that create them
	Partial        bool   // with CheckOnly: list missing ACLs in Report.Unread instead of failing
	DryRun         bool   // report what would be created, create nothing
	Bootstrap      string // host:port,… for the repair commands
	Principal      string // User:… for the repair commands; "" if unknown

	// Skip, if set, chooses raw topics to leave out together with their intake and outputs.
	Skip func(raw string) bool

	// HasID, if set, chooses the raw topics of topics.ids. They carry no files, so they need no intake
	// topic.
	HasID func(raw string) bool

	// CleanRetentionOf, if set, replaces Create.CleanRetention for a raw topic's clean topic. With
	// RaiseClean, that also holds for an existing one whose retention was a default.
	CleanRetentionOf func(raw string) time.Duration
	RaiseClean       bool
}

func (p *Plan) hasID(raw string) bool { return p.HasID != nil && p.HasID(raw) }

// role is what a topic is for; it decides settings and checks.
type role int

const (
	roleRaw role = iota
	roleClean
	roleDuplicates
	roleDeadLetter
)

// topicState is a topic as it is, or as it will be created.
type topicState struct {
	name        string
	role        role
	raw         []string // of an output: the raw topics that write to it
	fixed       bool     // a raw topic with a fixed scope, or its clean topic
	hasID       bool     // a raw topic of Plan.HasID
	present     bool
	partitions  int32
	replication int
	settings    map[string]string
	unread      bool     // reading the settings is denied
	refused     []string // settings that the cluster's policy refused at creation
}

// wanted lists the plan's topics in creation order. Outputs come first, so a
// running filter never sees a raw topic without them.
func (p *Plan) wanted(routes []*Route, have *Layout) []*topicState {
	var outputs, inputs []*topicState
	byName := map[string]*topicState{}
	output := func(name string, r role, raw string, partitions int32) {
		t := byName[name]
		if t == nil {
			t = p.state(name, r, partitions, have)
			byName[name] = t
			outputs = append(outputs, t)
		}
		if !t.present {
			t.partitions = max(t.partitions, partitions)
		}
		t.raw = append(t.raw, raw)
	}
	for _, route := range routes {
		in := p.state(route.Raw, roleRaw, p.Create.Partitions, have)
		if _, listed := p.Router.fixed.listed[route.Raw]; listed && !in.present && p.Router.Intake(route.Raw) != "" {
			in.partitions = max(1, have.topics[route.Clean].partitions) // files without a record key keep their order only in one
		}
		in.fixed = !route.NamesScope()
		in.hasID = p.hasID(route.Raw)
		inputs = append(inputs, in)
		if name := p.Router.Intake(route.Raw); name != "" {
			if intake := p.state(name, roleRaw, in.partitions, have); intake.present || !in.hasID {
				inputs = append(inputs, intake)
			}
		}
		shared := max(p.Create.Partitions, in.partitions)
		for _, name := range p.outputs(route, have) {
			switch {
			case name == route.Clean:
				output(name, roleClean, route.Raw, in.partitions)
				byName[name].fixed = in.fixed && len(byName[name].raw) == 1
			case route.duplicates.makes(name):
				output(name, roleDuplicates, route.Raw, shared)
			default:
				output(name, roleDeadLetter, route.Raw, shared)
			}
		}
	}
	p.retainClean(outputs)
	return append(outputs, inputs...)
}

// outputs returns a route's required outputs, those of the plan's scopes and any
// others that exist.
func (p *Plan) outputs(route *Route, have *Layout) []string {
	names := route.Known()
	for _, s := range p.Scopes {
		names = append(names, route.Of(s)...)
	}
	for _, name := range have.Outputs(route) {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// command returns the command that creates a missing topic.
func (p *Plan) command(t *topicState) string {
	raws := t.raw
	if t.role == roleRaw {
		raws = []string{cmp.Or(p.Router.RawOf(t.name), t.name)}
	}
	ensure := "dedup topics ensure " + strings.Join(raws, " ") + scopeFlags(p.Scopes)

	// Beside topics with IDs, that command could start this one without its own.
	if _, fixed := p.Router.FixedScope(raws[0]); p.HasID != nil && len(raws) == 1 && !p.HasID(raws[0]) && !fixed {
		return fmt.Sprintf("dedup init %s --id X (dedup try %[1]s suggests X); only for EDI files: %s", raws[0], ensure)
	}
	return ensure
}

func (p *Plan) state(name string, r role, partitions int32, have *Layout) *topicState {
	t := &topicState{name: name, role: r, partitions: partitions, replication: int(p.Create.Replication)}
	if info, ok := have.topics[name]; ok {
		t.present, t.partitions, t.replication = true, info.partitions, info.replicas
		return t
	}
	t.settings = p.settings(r)
	return t
}

// settings sets every value explicitly, because broker defaults vary.
func (p *Plan) settings(r role) map[string]string {
	retention := [...]time.Duration{p.Create.RawRetention, p.Create.CleanRetention, p.Create.DuplicatesRetention, p.Create.DeadLetterRetention}[r]
	minISR := "1"
	if p.Create.Replication >= 3 {
		minISR = "2"
	}
	return map[string]string{
		cfgCleanup:   "delete",
		cfgRetention: strconv.FormatInt(retention.Milliseconds(), 10),
		cfgMaxBytes:  strconv.FormatInt(p.MaxRecordBytes+Overhead, 10),
		cfgMinISR:    minISR,
		cfgUnclean:   "false",
		cfgKeepBytes: "-1",
		cfgTimeType:  "CreateTime",
		cfgAfterMax:  strconv.FormatInt(math.MaxInt64, 10),
		cfgBeforeMax: strconv.FormatInt(math.MaxInt64, 10),
	}
}

// raws are the named raw topics and those that exist, sorted.
func (p *Plan) raws(existing []string) ([]string, error) {
	for i, name := range existing { // an intake topic needs its raw topic
		existing[i] = cmp.Or(p.Router.RawOf(name), name)
	}
	all := slices.DeleteFunc(existing, func(name string) bool { return !p.Router.IsRaw(name) })
	for _, name := range p.Raw {
		if !validName(name) || !p.Router.IsRaw(name) {
			return nil, fmt.Errorf("%q is not a raw topic: it must be a topic name that matches topics.raw, %s", name, p.Router.Pattern())
		}
		all = append(all, name)
	}
	if p.Skip != nil {
		all = slices.DeleteFunc(all, p.Skip)
	}
	slices.Sort(all)
	return slices.Compact(all), nil
}

// outlastSources raises the retention of the outputs to be created to that of the existing
// topics with a fixed scope or an ID, whose settings their owners chose. Outputs keep their
// timestamps, so a shorter retention would delete the backlog from clean on arrival. Only clean
// follows a source that keeps its records for ever.
func outlastSources(ctx context.Context, adm *kadm.Client, states []*topicState) error {
	sources := slices.DeleteFunc(slices.Clone(states), func(t *topicState) bool { return t.role != roleRaw || !t.isOwnersTopic() })
	if err := describe(ctx, adm, sources); err != nil {
		return err
	}
	for _, source := range sources {
		keep, ok := source.retention()
		for _, out := range states {
			if have, _ := out.retention(); !ok || have >= keep || out.present || !slices.Contains(out.raw, source.name) {
				continue
			}
			if keep < forever {
				out.settings[cfgRetention] = source.settings[cfgRetention]
			} else if out.role == roleClean {
				out.settings[cfgRetention] = "-1"
			}
		}
	}
	return nil
}
