package config

import (
	"strings"
	"time"

	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

// TopicPlan returns the topics that the configuration needs, with the raw topics that are to be created.
func (c *Config) TopicPlan(router *topics.Router, raw []string) topics.Plan {
	plan := topics.Plan{
		Router: router, Raw: raw, MaxRecordBytes: c.Topics.MaxRecordBytes,
		Create: topics.Create(c.Topics.Create), Bootstrap: strings.Join(c.Kafka.Brokers, ","),
		Principal: c.Kafka.Principal(), Operator: true,
	}
	set, err := c.Rules()
	if err != nil || len(c.Topics.IDs) == 0 { // the command reports an error
		return plan
	}

	plan.HasID = func(topic string) bool {
		_, listed := set.ID(topic)
		return listed
	}
	plan.CleanRetentionWithID = c.cleanRetentionWithID(set)
	return plan
}

// cleanRetentionWithID undoes KeepCleanForWindow, which is for the late corrections of documents.
func (c *Config) cleanRetentionWithID(set *rules.Set) time.Duration {
	kept := c.Topics.Create.CleanRetention
	if _, longest := set.Windows(); c.Preset == rules.PresetHub && kept == longest.Value {
		return min(kept, Default().Topics.Create.CleanRetention)
	}
	return kept
}
