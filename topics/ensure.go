package topics

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"dedupledger/internal/core/acl"
)

const (
	visibleTimeout = 15 * time.Second // until a broker knows a topic that the controller has created
	visiblePause   = 50 * time.Millisecond
)

// ReplicationError means that the cluster has too few brokers for the replication
// factor.
type ReplicationError struct {
	Replication int16
	Brokers     []string
}

func (e *ReplicationError) Error() string {
	return fmt.Sprintf("topics.create.replication is %d, more than the brokers of the cluster (%s): set it to %d at most, or add brokers",
		e.Replication, strings.Join(e.Brokers, ", "), len(e.Brokers))
}

// Ensure creates the plan's missing topics and checks the settings of all of them.
// It alters an existing topic only for Plan.RaiseClean: mismatches are reported with
// a repair command and are not errors. Settings that the cluster's policy refuses are lowered or left
// out, and noted. After an error the report lists what was already created.
func Ensure(ctx context.Context, adm *kadm.Client, p Plan) (Report, error) {
	report, err := p.ensure(ctx, adm)
	if err == nil && p.Operator && len(report.Created)+len(report.Present) > 0 {
		err = report.operator(ctx, adm, &p)
		if err == nil && report.Operator == nil { // without that topic, nothing can be released anyway
			err = report.items(ctx, adm, &p)
		}
	}
	return report, err
}

func (p *Plan) ensure(ctx context.Context, adm *kadm.Client) (Report, error) {
	report := Report{DryRun: p.DryRun, CheckOnly: p.CheckOnly, Pattern: p.Router.Pattern()}
	meta, err := freshMetadata(ctx, adm)
	if err != nil {
		return report, err
	}
	report.brokers, report.principal = len(meta.Brokers), p.principal()
	states, unread, err := p.states(ctx, adm, meta.Topics.Names())
	if err != nil {
		return report, err
	}
	if p.CheckOnly {
		report.Unread = unread
		return report, report.look(ctx, adm, p, states)
	}
	if err := p.checkReplication(states, meta.Brokers); err != nil {
		return report, err
	}
	if err := outlastSources(ctx, adm, states); err != nil {
		return report, err
	}
	if err := report.create(ctx, adm, states); err != nil {
		return report, err
	}
	if err := describe(ctx, adm, states); err != nil {
		return report, err
	}
	err = report.raiseClean(ctx, adm, p, states)
	report.compare(p, states)
	return report, err
}

// look reports missing topics and mismatches without creating anything.
func (r *Report) look(ctx context.Context, adm *kadm.Client, p *Plan, states []*topicState) error {
	var there []*topicState
	for _, t := range states {
		if !t.present {
			r.Created = append(r.Created, NewTopic{Name: t.name, Partitions: t.partitions, Replication: t.replication, Repair: p.command(t)})
			continue
		}
		there = append(there, t)
		r.Present = append(r.Present, NewTopic{Name: t.name, Partitions: t.partitions, Replication: t.replication})
	}
	if err := describe(ctx, adm, there); err != nil {
		return err
	}
	r.Settings = map[string]map[string]string{}
	for _, t := range there {
		r.Settings[t.name] = t.settings
	}
	r.compare(p, states)
	return r.raiseClean(ctx, adm, p, states)
}

// states looks up the plan's topics. A partial check omits topics that it cannot
// describe and returns the missing ACLs in unread.
func (p *Plan) states(ctx context.Context, adm *kadm.Client, existing []string) (states []*topicState, unread acl.List, err error) {
	raws, err := p.raws(existing)
	if err != nil {
		return nil, nil, err
	}
	routes := make([]*Route, 0, len(raws))
	var intakes []string
	for _, raw := range raws {
		if name := p.Router.Intake(raw); name != "" {
			intakes = append(intakes, name)
		}
		route, err := p.Router.Route(raw)
		if err != nil {
			return nil, nil, err
		}
		routes = append(routes, route)
	}
	have, err := FetchOutputs(ctx, adm, routes)
	if err == nil && len(intakes) > 0 {
		err = have.Extend(ctx, adm, intakes...)
	}
	if err != nil {
		return nil, nil, err
	}
	states = p.wanted(routes, have)
	names := make([]string, 0, len(states))
	for _, t := range states {
		names = append(names, t.name)
	}
	slices.Sort(names)
	unread = have.lacksCompare(names)
	if len(unread) > 0 && !p.Partial {
		return nil, nil, &acl.MissingError{Principal: p.principal(), Rights: unread}
	}
	for _, t := range states {
		t.unread = slices.ContainsFunc(unread, func(r acl.Entry) bool { return r.Name.Text == t.name })
	}
	return slices.DeleteFunc(states, func(t *topicState) bool { return have.hidden[t.name] }), unread, nil
}

func (p *Plan) checkReplication(states []*topicState, brokers kadm.BrokerDetails) error {
	e := &ReplicationError{Replication: p.Create.Replication}
	for _, b := range brokers {
		e.Brokers = append(e.Brokers, fmt.Sprintf("%s:%d", b.Host, b.Port))
	}
	for _, t := range states {
		if !t.present && int(p.Create.Replication) > len(e.Brokers) {
			return e
		}
	}
	return nil
}

// create makes the missing topics one by one, each with its own settings.
func (r *Report) create(ctx context.Context, adm *kadm.Client, states []*topicState) error {
	var made []string
	for _, t := range states {
		if t.present {
			r.Present = append(r.Present, NewTopic{Name: t.name, Partitions: t.partitions, Replication: t.replication})
			continue
		}
		err := r.createTopic(ctx, adm, t)
		if errors.Is(err, kerr.TopicAlreadyExists) {
			// A concurrent Ensure created it. Check it like any existing topic.
			if err := r.awaitVisible(ctx, adm, []string{t.name}); err != nil {
				return err
			}
			if err := t.reload(ctx, adm); err != nil {
				return err
			}
			r.Present = append(r.Present, NewTopic{Name: t.name, Partitions: t.partitions, Replication: t.replication})
			continue
		}
		if err != nil {
			return err
		}
		made = append(made, t.name)
	}
	if r.DryRun || len(made) == 0 {
		return nil
	}
	return r.awaitVisible(ctx, adm, made)
}

// reload fetches the state of a concurrently created topic.
func (t *topicState) reload(ctx context.Context, adm *kadm.Client) error {
	l, err := FetchLayout(ctx, adm, t.name)
	if err != nil {
		return err
	}
	info := l.topics[t.name]
	t.present, t.partitions, t.replication, t.settings = true, info.partitions, info.replicas, nil
	return nil
}

// awaitVisible waits until every broker knows the new topics. A filter that asked
// a lagging broker would exit for missing outputs. The client rotates through its
// N brokers in random order and then a seed, so 2N+1 consecutive successes cover
// all of them.
func (r *Report) awaitVisible(ctx context.Context, adm *kadm.Client, names []string) error {
	good := 0
	err := until(ctx, func() (bool, error) {
		for good <= 2*r.brokers {
			l, err := FetchLayout(ctx, adm, names...)
			if err != nil || len(l.topics) < len(names) {
				good = 0
				return errors.Is(err, ErrNoTopicIDs), err // otherwise usually no leader yet; retried
			}
			good++
		}
		return true, nil
	})
	if err != nil {
		return fmt.Errorf("topics %s were created, but not all brokers know them: %w", strings.Join(names, ", "), err)
	}
	return nil
}

// until polls look until it is done. After visibleTimeout it returns a timeout
// joined with the last error.
func until(ctx context.Context, look func() (done bool, err error)) error {
	ctx, cancel := context.WithTimeoutCause(ctx, visibleTimeout, fmt.Errorf("timed out after %s", visibleTimeout))
	defer cancel()
	tick := time.NewTicker(visiblePause)
	defer tick.Stop()
	for {
		done, err := look()
		if done {
			return err
		}
		select {
		case <-ctx.Done():
			return errors.Join(context.Cause(ctx), err)
		case <-tick.C:
		}
	}
}

// describe fetches the settings of existing topics.
func describe(ctx context.Context, adm *kadm.Client, states []*topicState) error {
	byName := map[string]*topicState{}
	var names []string
	for _, t := range states {
		if t.present && !t.unread {
			byName[t.name] = t
			names = append(names, t.name)
		}
	}
	if len(names) == 0 {
		return nil // kadm treats an empty list as all topics
	}
	var configs kadm.ResourceConfigs
	err := until(ctx, func() (done bool, err error) {
		configs, err = adm.DescribeTopicConfigs(ctx, names...)
		// Retry if a broker does not know a new topic yet.
		late := slices.ContainsFunc(configs, func(c kadm.ResourceConfig) bool {
			return errors.Is(c.Err, kerr.UnknownTopicOrPartition)
		})
		return err != nil || !late, err
	})
	if err != nil {
		return fmt.Errorf("reading topic settings: %w", err)
	}
	for _, c := range configs {
		if c.Err != nil {
			return fmt.Errorf("reading the settings of topic %q: %w", c.Name, c.Err)
		}
		t := byName[c.Name]
		if t == nil {
			continue
		}
		t.settings = make(map[string]string, len(c.Configs))
		for _, kv := range c.Configs {
			t.settings[kv.Key] = kv.MaybeValue()
		}
	}
	return nil
}
