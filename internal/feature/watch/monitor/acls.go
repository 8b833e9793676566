package monitor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/internal/config"
	"dedupledger/internal/config/clients"
	"dedupledger/internal/core/acl"
	"dedupledger/processor"
	"dedupledger/topics"
)

// ACLChecker finds the Kafka ACLs that the filter needs and lacks.
type ACLChecker struct {
	IsNew func(raw string) bool // see NewTopics; may be nil

	onlyNew    atomic.Bool
	cl         *kgo.Client
	adm        *kadm.Client
	router     *topics.Router
	who        acl.Principal
	group      string
	splitGroup string
	slot       func() int
	sessions   int
	raw        map[string]bool // remembered, because a topic without DESCRIBE looks deleted
	scopes     map[string]bool // per-tenant and per-flow output topics
}

// NewACLChecker checks the ACLs of a filter that runs under the given slot.
func NewACLChecker(cl *kgo.Client, c *config.Config, router *topics.Router, slot func() int) *ACLChecker {
	return &ACLChecker{
		cl: cl, adm: kadm.NewClient(cl), router: router, group: c.Kafka.Group, splitGroup: c.Kafka.SplitGroup(), slot: slot, sessions: c.Sessions(),
		raw: map[string]bool{}, who: clients.Principal(c.Kafka),
	}
}

// SawRawTopic reports whether the last Check knew of any raw topic.
func (r *ACLChecker) SawRawTopic() bool { return len(r.raw) > 0 }

// Check returns an *acl.MissingError if ACLs are missing, or another error if it
// cannot find out.
func (r *ACLChecker) Check(ctx context.Context) error {
	missing, err := r.onTopics(ctx)
	if err != nil {
		return err
	}
	member, err := r.onGroup(ctx)
	if err != nil {
		return err
	}
	missing = append(missing, member...)
	r.onlyNew.Store(!slices.ContainsFunc(missing, func(x acl.Entry) bool { return !r.onlyForNewTopics(x) }))
	if len(missing) == 0 {
		return nil
	}
	return &acl.MissingError{Principal: r.who, Rights: missing}
}

// Fatal returns err if it must fail the start. ACLs missing only on per-tenant, per-flow
// or new topics do not, or one tenant would block all others.
func (r *ACLChecker) Fatal(err error) error {
	lacking, ok := errors.AsType[*acl.MissingError](err)
	if ok && !slices.ContainsFunc(lacking.Rights, func(x acl.Entry) bool {
		return x.Resource != acl.Topic || !r.scopes[x.Name.Text] && !r.onlyForNewTopics(x)
	}) {
		return nil
	}
	return err
}

// onTopics reads authorized operations from topic metadata (KIP-430).
func (r *ACLChecker) onTopics(ctx context.Context) (acl.List, error) {
	all, err := r.list(ctx)
	if err != nil {
		return nil, err
	}
	for _, name := range all.Names() {
		if r.router.IsRaw(name) {
			r.raw[name] = true
		}
	}
	if err := r.findListed(ctx); err != nil {
		return nil, fmt.Errorf("checking ACLs: %w", err)
	}
	need, names := r.needed()
	layout, err := topics.FetchLayout(ctx, r.adm, names...)
	if err != nil {
		return nil, fmt.Errorf("checking ACLs: %w", err)
	}
	maps.DeleteFunc(r.raw, func(name string, _ bool) bool { return layout.Count(name) == 0 && !layout.Hidden(name) })
	return append(layout.Lacks(need), r.onScopes(all, names)...), nil
}

// findListed asks for the topics of topics.scopes by name, since a listing omits hidden ones.
func (r *ACLChecker) findListed(ctx context.Context) error {
	unseen := slices.DeleteFunc(r.router.Listed(), func(name string) bool { return r.raw[name] })
	layout, err := topics.FetchLayout(ctx, r.adm, unseen...)
	for _, name := range unseen {
		if err == nil && layout.Hidden(name) {
			r.raw[name] = true
		}
	}
	return err
}

// onScopes checks the visible per-tenant and per-flow outputs. A hidden one is
// detected by its first record.
func (r *ACLChecker) onScopes(all kadm.TopicDetails, known []string) acl.List {
	layout := topics.LayoutOf(all)
	r.scopes = map[string]bool{}
	var need acl.List
	for raw := range r.raw {
		route, err := r.router.Route(raw)
		if err != nil || !route.PerScope() {
			continue // reported when the topic is assigned
		}
		for _, name := range layout.Outputs(route) {
			if !r.scopes[name] && !slices.Contains(known, name) {
				r.scopes[name] = true
				need = append(need, acl.Output(acl.Named(name))...)
			}
		}
	}
	slices.SortStableFunc(need, func(a, b acl.Entry) int { return strings.Compare(a.Name.Text, b.Name.Text) })
	return layout.Lacks(need)
}

// list requests authorized operations to bypass the metadata cache, whose denied
// topics would make kadm fail.
func (r *ACLChecker) list(ctx context.Context) (kadm.TopicDetails, error) {
	all, err := r.adm.ListTopics(kadm.WithAuthorizedOps(ctx))
	if err != nil {
		return nil, fmt.Errorf("listing topics: %w", err)
	}
	return all, nil
}

// needed returns the ACLs required on the raw topics and their outputs, and the topic
// names.
func (r *ACLChecker) needed() (need acl.List, names []string) {
	var raw, outputs []acl.Name
	add := func(to *[]acl.Name, name string) {
		if !slices.Contains(names, name) {
			names = append(names, name)
			*to = append(*to, acl.Named(name))
		}
	}
	for name := range r.raw {
		add(&raw, name)
		outs, err := r.router.Outputs(name)
		if err != nil {
			continue // reported when the topic is assigned
		}
		for _, out := range outs {
			add(&outputs, out)
		}
	}
	byName := func(a, b acl.Name) int { return strings.Compare(a.Text, b.Text) }
	slices.SortFunc(raw, byName)
	slices.SortFunc(outputs, byName)
	for _, n := range raw {
		need = append(need, acl.Raw(n)...)
		if intake := r.router.Intake(n.Text); intake != "" {
			need, names = append(need, acl.Split(acl.Named(intake), n)...), append(names, intake)
		}
	}
	for _, n := range outputs {
		need = append(need, acl.Output(n)...)
	}
	return need, names
}

// onGroup sends invalid requests, which brokers authorize before they reject them. A
// heartbeat from an unknown member changes nothing.
func (r *ACLChecker) onGroup(ctx context.Context) (missing acl.List, err error) {
	member := acl.Member(r.group)
	groups := []string{r.group}
	if r.router.IntakePattern() != "" {
		groups = append(groups, r.splitGroup)
	}
	for _, group := range groups {
		beat := kmsg.NewPtrHeartbeatRequest()
		beat.Group, beat.MemberID = group, "nobody"
		resp, err := beat.RequestWith(ctx, r.cl)
		if err == nil {
			err = kerr.ErrorForCode(resp.ErrorCode)
		}
		switch {
		case errors.Is(err, kerr.GroupAuthorizationFailed):
			missing = append(missing, acl.Member(group)[0])
		case !answered(err):
			return nil, fmt.Errorf("checking ACLs on group %s: %w", group, err)
		}
	}
	switch err := r.onTransactionalIDs(ctx); {
	case errors.Is(err, kerr.TransactionalIDAuthorizationFailed):
		missing = append(missing, member[1])
	case !answered(err):
		return nil, fmt.Errorf("checking ACLs on the transactional ids of group %s: %w", r.group, err)
	}
	return missing, nil
}

// onTransactionalIDs probes a spare ID of the slot. Kafka rejects InitProducerID with
// timeout 0, but a broker that accepts it would fence the ID's producer. If the spare is
// denied, the sessions' IDs may still have ACLs of their own.
func (r *ACLChecker) onTransactionalIDs(ctx context.Context) error {
	slot := r.slot()
	err := r.askProducer(ctx, fmt.Sprintf("%s-%d-probe", r.group, slot))
	if !errors.Is(err, kerr.TransactionalIDAuthorizationFailed) {
		return err
	}
	for i := range r.sessions {
		err := r.askEnd(ctx, processor.TransactionalID(r.group, slot, i))
		if errors.Is(err, kerr.TransactionalIDAuthorizationFailed) || !answered(err) {
			return err
		}
	}
	return nil
}

// askEnd is safe on an ID in use, because no producer has this producer ID.
func (r *ACLChecker) askEnd(ctx context.Context, id string) error {
	req := kmsg.NewPtrEndTxnRequest()
	req.TransactionalID, req.ProducerID = id, math.MaxInt64
	resp, err := req.RequestWith(ctx, r.cl)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(resp.ErrorCode)
}

func (r *ACLChecker) askProducer(ctx context.Context, id string) error {
	req := kmsg.NewPtrInitProducerIDRequest()
	req.TransactionalID, req.TransactionTimeoutMillis = &id, 0
	resp, err := req.RequestWith(ctx, r.cl)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(resp.ErrorCode)
}

// answered reports whether the broker gave a final response.
func answered(err error) bool {
	if err == nil {
		return true
	}
	reported, ok := errors.AsType[*kerr.Error](err)
	return ok && !reported.Retriable
}
