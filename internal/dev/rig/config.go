package rig

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
)

// ID keeps an installation apart from others on the same servers. Its methods give the names
// that a Config uses by default.
type ID string

// Raw returns the name of a raw topic.
func (id ID) Raw(name string) string { return "raw-ingest." + string(id) + "." + name }

// Clean returns the clean topic of that raw topic.
func (id ID) Clean(name string) string { return "clean." + string(id) + "." + name }

// Duplicates returns the duplicates topic.
func (id ID) Duplicates() string { return "duplicates." + string(id) }

// DeadLetter returns the dead-letter topic.
func (id ID) DeadLetter() string { return "dead-letter." + string(id) }

// Group returns the consumer group.
func (id ID) Group() string { return "dedup-" + string(id) }

// RedisPrefix returns the prefix of the keys in Redis.
func (id ID) RedisPrefix() string { return "dedup:" + string(id) + ":" }

// Settings maps "section.key" to a value in YAML, such as "postgres.pool" to "{max: 4}".
type Settings map[string]string

// Config describes a dedup.yaml. It sets names and addresses, and leaves all tuning at the
// program's defaults.
type Config struct {
	ID         ID
	Brokers    []string
	Redis      []string // none: without Redis
	Postgres   string   // URL of the application's role
	Partitions int      // of the topics that dedup creates
	Settings   Settings // added to the above, or in their place
	Flows      string   // YAML list items, one per line
}

func (c Config) settings() Settings {
	all := Settings{
		"log.format":    "text",
		"kafka.brokers": list(c.Brokers), "kafka.group": c.ID.Group(),
		"topics.raw": `'^raw-ingest\.(` + regexp.QuoteMeta(string(c.ID)) + `\..+)$'`, "topics.clean": "clean.$1",
		"topics.duplicates": c.ID.Duplicates(), "topics.dead_letter": c.ID.DeadLetter(),
		"topics.create": fmt.Sprintf("{partitions: %d, replication: 1}", c.Partitions),
		"postgres.url":  fmt.Sprintf("%q", c.Postgres),
	}
	if len(c.Redis) > 0 {
		all["redis.addrs"], all["redis.prefix"] = list(c.Redis), fmt.Sprintf("%q", c.ID.RedisPrefix())
	}
	maps.Copy(all, c.Settings)
	return all
}

func list(items []string) string { return `["` + strings.Join(items, `", "`) + `"]` }

// Write writes the file. Tests edit its text, and rely on this layout: topics has a line for each
// key, every other section is one line, and flows comes last.
func (c Config) Write(path string) error {
	all, sections := c.settings(), map[string][]string{}
	var text []byte
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if section, key, nested := strings.Cut(name, "."); nested {
			sections[section] = append(sections[section], key+": "+all[name])
		} else {
			text = fmt.Appendf(text, "%s: %s\n", name, all[name])
		}
	}
	text = fmt.Appendf(text, "topics:\n  %s\n", strings.Join(sections["topics"], "\n  "))
	delete(sections, "topics")
	for _, section := range slices.Sorted(maps.Keys(sections)) {
		text = fmt.Appendf(text, "%s: {%s}\n", section, strings.Join(sections[section], ", "))
	}
	heading := "flows:\n"
	for line := range strings.Lines(c.Flows) {
		if line = strings.TrimSpace(line); line != "" {
			text, heading = fmt.Appendf(text, "%s  %s\n", heading, line), ""
		}
	}
	return os.WriteFile(path, text, 0o600)
}
