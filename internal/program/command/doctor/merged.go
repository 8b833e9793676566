package doctor

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/config"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

// SeparateTenants is the repair for a topic whose tenants share one scope.
const SeparateTenants = "give each record the scope of its record key, as docs/operator/separate-tenants.md says; editing the file alone lets earlier resends pass"

// IsRawIngest reports whether producers are meant to name a scope in each record of a topic. On
// any other topic, a record key such as customer:17 only looks like one.
func IsRawIngest(c *config.Config, topic string) bool {
	byDefault, _ := regexp.MatchString(config.Default().Topics.Names.Raw, topic) // both patterns are valid
	configured, _ := regexp.MatchString(c.Topics.Names.Raw, topic)
	return byDefault || configured && !slices.Contains(c.Topics.ScopeFrom, topics.ScopeFromTopic)
}

// MergedTenants finds the raw-ingest topics that have one fixed scope although their record keys
// name several tenants. It is not safe for concurrent use.
type MergedTenants struct {
	Config *config.Config
	Router *topics.Router
	Rules  *rules.Set

	topics map[string]*fixedTopic // nil for a topic that needs no further look
}

type fixedTopic struct {
	scope  topics.Scope
	tenant string // of its first record
}

// Add returns a warning for the record that brings its topic's second tenant, and otherwise "".
func (m *MergedTenants) Add(rec *kgo.Record) string {
	t, known := m.topics[rec.Topic]
	if !known {
		if m.topics == nil {
			m.topics = map[string]*fixedTopic{}
		}
		t = m.atRisk(rec.Topic)
		m.topics[rec.Topic] = t
	}
	if t == nil {
		return ""
	}

	named, err := topics.ParseScope(string(rec.Key))
	if err != nil || named.Tenant == t.tenant {
		return ""
	}
	if t.tenant == "" {
		t.tenant = named.Tenant
		return ""
	}
	m.topics[rec.Topic] = nil
	return fmt.Sprintf("%s: its records name several tenants, such as %s and %s, but all get the scope %s: "+
		"one tenant's message is held as a duplicate of another's", rec.Topic, t.tenant, named.Tenant, t.scope)
}

// atRisk returns nil unless equal IDs under different record keys get one key.
func (m *MergedTenants) atRisk(topic string) *fixedTopic {
	scope, fixed := m.Router.FixedScope(topic)
	if !fixed || !IsRawIngest(m.Config, topic) {
		return nil
	}
	if e, _ := m.Rules.Entry(topic); e.ID.WithRecordKey && e.Tenant != "" {
		return nil
	}
	listed, _ := m.Rules.TopicFor(m.Router, topic) // it is filtered
	flow, known := m.Rules.FlowOn(listed, scope.String())
	if !known || flow.ReadsChanges() || slices.Contains(flow.Extractors, msgkey.RecordKey) || m.joinsRecordKey(scope) {
		return nil
	}
	return &fixedTopic{scope: scope}
}

// joinsRecordKey reports whether the scope has with_record_key: true.
func (m *MergedTenants) joinsRecordKey(scope topics.Scope) bool {
	for _, r := range m.Rules.Rules() {
		matches, err := rules.ScopeGlob(r.Match.Value)
		if err == nil && r.RecordKey.Set && matches(scope.String()) {
			return r.RecordKey.Value
		}
	}
	return false
}
