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
	if err != nil { // the command reports it
		return plan
	}

	if !c.choosesCleanRetention(set) {
		plan.CleanRetentionOf = func(topic string) time.Duration {
			var scope string
			if fixed, is := router.FixedScope(topic); is {
				scope = fixed.String()
			}
			return max(topics.LeastCleanRetention, set.LongestWindowOf(topic, scope))
		}
	}
	if len(c.Topics.IDs) > 0 {
		plan.HasID = func(topic string) bool {
			_, listed := set.ID(topic)
			return listed
		}
	}
	return plan
}

// choosesCleanRetention reports whether an operator has set it. `dedup init` writes the longest window for a hub.
func (c *Config) choosesCleanRetention(set *rules.Set) bool {
	_, longest := set.Windows()
	writtenByInit := c.Preset == rules.PresetHub && c.Topics.Create.CleanRetention == longest.Value
	return c.IsSet("topics.create.clean_retention") && !writtenByInit
}
