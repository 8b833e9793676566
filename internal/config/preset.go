package config

import (
	"slices"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// DefaultIntake is topics.intake of a new hub.
const DefaultIntake = "intake.{raw}"

// mailChannel is a further channel of a new hub. It is no default, because that would change the
// rules of every hub whose file names no channels.
const mailChannel = "mail"

// IsSet reports whether the file or a variable has a setting, even with its default value.
func (c *Config) IsSet(path string) bool { return c.Places[path] != setting.Place{} }

// FollowLedger gives a new hub the preset with splitting, and any other ledger what it has. Settings that
// say otherwise stay.
func (c *Config) FollowLedger(active ledger.Rules) {
	stored, _ := rules.ParseKeyRules(active.Text) // the filter reports rules that cannot be read
	p := stored.Preset()
	if active.Empty && !slices.Contains(c.Topics.ScopeFrom, topics.ScopeFromTopic) {
		p = rules.Preset{Hub: true, Channels: c.Channels, Splits: true}
		if !slices.Contains(p.Channels, mailChannel) {
			p.Channels = slices.Concat(p.Channels, []string{mailChannel})
		}
	}
	if c.Preset = rules.PresetNone; !p.Hub {
		return
	}
	if c.Preset = rules.PresetHub; !c.IsSet("channels") {
		c.Channels = p.Channels
	}
	if p.Splits && !c.IsSet("topics.intake") {
		c.Topics.Intake = DefaultIntake
	}
}

// KeepCleanForWindow raises the default retention of new clean topics, so that a late correction can be
// compared with its original.
func (c *Config) KeepCleanForWindow() (raised bool) {
	set, err := c.Rules()
	if err != nil || c.IsSet("topics.create.clean_retention") {
		return false
	}
	_, longest := set.Windows()
	if raised = longest.Value > c.Topics.Create.CleanRetention; raised {
		c.Topics.Create.CleanRetention = longest.Value
	}
	return raised
}
