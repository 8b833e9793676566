package send

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/keys/rules"
	"dedupledger/internal/program/command/files"
	"dedupledger/topics"
)

// ChoiceError means that --topic or --scope is missing or does not fit the configuration.
type ChoiceError string

func (e ChoiceError) Error() string { return string(e) }

func badChoice(format string, args ...any) error { return ChoiceError(fmt.Sprintf(format, args...)) }

// target is where the records go, and what they carry besides their value.
type target struct {
	route    *topics.Route
	topic    string // the raw topic, or its intake
	scope    topics.Scope
	key      []byte
	headers  []kgo.RecordHeader
	input    topics.Input
	set      *rules.Set
	flow     *rules.Flow // nil if no rule matches
	reader   *files.Reader
	existing []string // the topics that this login sees
}

func (s *sender) findTarget(ctx context.Context) error {
	router, err1 := s.Config.Router()
	input, err2 := s.Config.Input()
	set, err3 := s.Config.Rules()
	if err := errors.Join(err1, err2, err3); err != nil {
		return err
	}
	if err := s.client.Ping(ctx); err != nil { // unlike other requests it is not retried
		return fmt.Errorf("connecting to Kafka: %w", err)
	}
	listed, err := s.admin.ListTopics(ctx)
	if err != nil {
		return fmt.Errorf("listing the topics: %w", err)
	}
	s.existing = listed.Names()
	raw, err := chooseRaw(router, s.Topic, s.existing)
	if err != nil {
		return err
	}
	if s.route, err = router.Route(raw); err != nil {
		return err
	}
	s.topic = cmp.Or(router.Intake(raw), raw)
	if _, hasID := set.ID(raw); hasID && s.Topic != s.topic { // its records are not split, unless the intake topic is named
		s.topic = raw
	}
	if !listed.Has(s.topic) {
		return fmt.Errorf("%s does not exist, or this login has no ACL for it; `dedup topics ensure %s` creates it", s.topic, raw)
	}
	s.input, s.set, s.Topic = input, set, raw           // a Watcher keeps its topic when others are added
	if scope, err := ScopeOf(s.Scope, ""); err == nil { // or else each file's folders name it
		return s.nameScope(scope)
	}
	return nil
}

// chooseRaw returns the raw topic that is named, itself or by its intake, or else the only one.
func chooseRaw(router *topics.Router, named string, existing []string) (string, error) {
	if named != "" {
		existing = []string{named}
	}
	var raw []string
	for _, name := range existing {
		if fed := router.RawOf(name); fed != "" {
			name = fed
		}
		if router.IsRaw(name) && !slices.Contains(raw, name) {
			raw = append(raw, name)
		}
	}
	switch {
	case len(raw) == 1:
		return raw[0], nil
	case named != "":
		return "", badChoice("--topic %q is not a raw topic of this configuration", named)
	case len(raw) == 0:
		return "", errors.New("this login sees no raw topic; `dedup init` creates one")
	default:
		return "", badChoice("name one of the %d raw topics with --topic: %.500s", len(raw), strings.Join(raw, ", "))
	}
}

// nameTenant is nameScope for a topic whose entry says where the tenant is.
func (s *sender) nameTenant(scope topics.Scope) error {
	r := s.route
	switch name, inHeader := r.TenantFrom.Header(); {
	case r.TenantFrom.InValue():
		return badChoice("the records of %s have their tenant in %s, which this command cannot set; use a Kafka producer", r.Raw, r.TenantFrom)
	case scope.Flow != r.Flow:
		return badChoice("--scope: every record of %s has the flow %s", r.Raw, r.Flow)
	case inHeader:
		s.headers = append(slices.Clone(s.Headers), kgo.RecordHeader{Key: name, Value: []byte(scope.Tenant)})
	default:
		s.key = []byte(scope.Tenant)
	}
	return nil
}

// nameScope puts the scope where the filter reads it. It is never guessed, because a wrong one
// would deliver the files to another tenant.
func (s *sender) nameScope(scope topics.Scope) error {
	s.scope, s.headers = scope, s.Headers
	switch r, given := s.route, scope != (topics.Scope{}); {
	case r.Fixed() && given && scope != r.Scope:
		return badChoice("--scope: every record of %s belongs to %s", r.Raw, r.Scope)
	case r.Fixed():
		s.scope = r.Scope
	case !given:
		return badChoice("name the files' tenant and flow, as in --scope acme:as2")
	case r.Tenant != "" && r.Tenant != scope.Tenant:
		return badChoice("--scope: %s belongs to the tenant %s", r.Raw, r.Tenant)
	case !r.NamesScope():
		if err := s.nameTenant(scope); err != nil {
			return err
		}
	default:
		if s.key = []byte(scope.String()); slices.Contains(s.Config.Topics.ScopeFrom, topics.ScopeFromHeader) {
			s.headers = append(slices.Clone(s.Headers), kgo.RecordHeader{Key: s.input.Name(topics.HeaderScope), Value: s.key})
		}
	}
	s.flow, _ = s.set.FlowOn(s.route.Raw, s.scope.String()) // the filter answers flow.unknown
	s.reader = files.NewReader(s.Config.Topics.MaxRecordBytes, s.flow)
	return nil
}
