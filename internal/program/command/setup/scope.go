package setup

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"dedupledger/internal/config"
	"dedupledger/internal/program/command/doctor"
	"dedupledger/topics"
)

// CheckScopeFrom validates --scope-from, which is empty or has a value of topics.scope_from.
func CheckScopeFrom(from string, key Key) error {
	switch {
	case from != "" && from != topics.ScopeFromKey && from != topics.ScopeFromTopic:
		return fmt.Errorf("--scope-from %.100q: write key if each record key is tenant:flow, or topic for one scope", from)
	case from == topics.ScopeFromKey && key.usesRecordKey():
		return errors.New("--scope-from key: this ID uses the record key to identify a message, so that cannot be its scope; choose a field or a header")
	}
	return nil
}

// mayNameScopes reports whether a topic's records get their own scopes, unless a sample shows that they name none.
func mayNameScopes(c *config.Config, topic string, key Key, from string) bool {
	if from != "" {
		return from == topics.ScopeFromKey
	}
	return doctor.IsRawIngest(c, topic) && !key.usesRecordKey()
}

// namesNoScope is false if even one record names a scope. A record without one then becomes a dead
// letter, which people see, while a fixed scope would hold a tenant's messages in silence.
func (s *sample) namesNoScope() bool { return s.records > 0 && len(s.scopes) == 0 }

// ScopesInRecords reports whether `dedup try` takes each record's scope from the record. from is
// --scope-from, and inUse says that c is a file and not only the defaults.
func ScopesInRecords(ctx context.Context, c *config.Config, topic string, key Key, from string, inUse bool) (bool, error) {
	router, err := c.Router()
	if err != nil {
		return false, err
	}
	_, fixed := router.FixedScope(topic)
	isRaw := router.IsRaw(topic)
	mayName := mayNameScopes(c, topic, key, from)
	switch {
	case from != "":
		return mayName, nil
	case fixed:
		return false, nil
	case key.Extractor == "":
		return mayName, nil
	case !mayName && (!isRaw || !inUse):
		return false, nil
	}

	s, err := openSampler(ctx, c, Key{})
	if err != nil {
		return false, err
	}
	defer s.client.Close()
	found, err := s.read(ctx, topic)
	return err == nil && !found.namesNoScope(), err
}

// DescribeScopes says whose keys are compared with whose.
func DescribeScopes(c *config.Config, topic string) string {
	router, err := c.Router()
	if err != nil {
		return ""
	}
	if scope, fixed := router.FixedScope(topic); fixed {
		return fmt.Sprintf("all records of %s are compared with each other, whoever sent them, in the one scope %s", topic, scope)
	}
	return fmt.Sprintf("each record of %s is compared only with those of its own tenant, by the scope tenant:flow in its %s", topic, scopeField(c))
}

// scopeField names the part of a record that has its scope.
func scopeField(c *config.Config) string {
	if slices.Equal(c.Topics.ScopeFrom, []string{topics.ScopeFromHeader}) {
		return "scope header"
	}
	return "record key"
}

// ForTry changes c so that it reads a topic as it would after `dedup init`, with the key and
// window of r. inRecords is the answer of ScopesInRecords.
func ForTry(c *config.Config, topic string, r Rule, inRecords bool) error {
	router, err := c.Router()
	if err != nil {
		return err
	}
	_, fixed := router.FixedScope(topic)
	isAsConfigured := router.IsRaw(topic) && fixed != inRecords
	if !isAsConfigured {
		// Nothing is written, so even an output topic can be read. It only needs other outputs.
		const unused = "dedup-try."
		c.Topics.Names = topics.Names{
			Raw: `^dedup-try\.raw\.(.+)$`, Clean: unused + "clean.$1", Duplicates: unused + "duplicates", DeadLetter: unused + "dead-letter", Operator: unused + "operator",
		}
		c.Topics.Scopes = map[string]string{topic: topics.TopicScope(topic).String()}
		c.Topics.IDs = nil
		if inRecords {
			c.Topics.Names.Raw, c.Topics.Scopes = patternOf([]string{topic}), nil
			c.Topics.ScopeFrom = scopeSources(c)
		}
	}

	switch {
	case r.Key.Extractor == "":
	case inRecords && !r.Key.usesRecordKey():
		c.Topics.IDs = with(c.Topics.IDs, topic, r.Key.id().String())
		r.Key = Key{}
		r.RecordClock = true // init chooses it if the backlog can be older than the window
	case inRecords:
		c.Topics.IDs = nil
		r.Aliases = []string{}
	case !isAsConfigured:
		r.forNewTopic(c, topics.TopicScope(topic).String())
	}
	if r.Key.Extractor == "" && r.Window == 0 && !r.RecordClock {
		return nil
	}
	r.Match = everyScope
	return r.AddTo(c)
}
