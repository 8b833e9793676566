package compat

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// commands lists every command and flag. Subcommands come from shell
// completion, flags from --help.
func commands(ctx context.Context, v version) ([]string, error) {
	var items []string
	for queue := [][]string{nil}; len(queue) > 0; queue = queue[1:] {
		path := queue[0]
		name := strings.TrimSpace("dedup " + strings.Join(path, " "))
		help, err := run(ctx, v.dir, v.program, slices.Concat(path, []string{"--help"})...)
		if err != nil {
			return nil, err
		}
		items = append(append(items, name), flags(name, help)...)

		completions, err := run(ctx, v.dir, v.program, slices.Concat([]string{"__complete"}, path, []string{""})...)
		if err != nil {
			return nil, err
		}
		for line := range strings.Lines(completions) {
			sub, _, described := strings.Cut(line, "\t")
			if described && sub != "help" && !strings.HasPrefix(sub, "-") && !slices.Contains(path, sub) {
				queue = append(queue, append(slices.Clone(path), sub))
			}
		}
	}
	return items, nil
}

var flagLine = regexp.MustCompile(`(?m)^ {2}(?:(-\w), | {4})(--[\w-]+)( \S)?.*`)

// flagDefault matches a literal default, not a description such as (default: now).
var flagDefault = regexp.MustCompile(`\(default (".*"|\[.*\]|\d\S*|true)\)$`)

// tunable reports whether the default of a setting or flag may change between releases:
// sessions, batch sizes, waits, pools and the retention of new raw topics affect no verdict.
func tunable(name string) bool {
	return slices.Contains([]string{
		"processor.sessions", "dedup outbox relay --workers", "dedup outbox relay --partner-workers",
		"processor.batch_records", "processor.chunk_records", "kafka.fetch_max", "kafka.fetch_budget", "topics.create.raw_retention",
		"processor.batch_wait", "dedup outbox relay --min-backoff", "dedup outbox relay --max-backoff",
	}, name) || strings.HasPrefix(name, "postgres.pool.")
}

// flags lists the flags in a help text, with VALUE after those that take one, and their defaults.
func flags(command, help string) (items []string) {
	for _, m := range flagLine.FindAllStringSubmatch(help, -1) {
		short, long, value := m[1], m[2], ""
		if m[3] != "" {
			value = " VALUE"
		}
		items = append(items, command+" "+long+value)
		if d := flagDefault.FindStringSubmatch(m[0]); d != nil && !tunable(command+" "+long) {
			items = append(items, command+" "+long+", default "+strings.Trim(d[1], `"`))
		}
		if short != "" {
			items = append(items, command+" "+short+" for "+long)
		}
	}
	return items
}

// settings lists every setting with its environment variable and default.
func settings(ctx context.Context, v version) ([]string, error) {
	out, err := run(ctx, v.dir, v.program, "config", "env", "-o", "json")
	if err != nil {
		return nil, err
	}
	return parseSettings(out)
}

func parseSettings(out string) ([]string, error) {
	var all []struct{ Name, Key, Default string }
	if err := json.Unmarshal([]byte(out), &all); err != nil {
		return nil, fmt.Errorf("parsing the output of config env: %w", err)
	}
	var items []string
	for _, s := range all {
		item := fmt.Sprintf("%s (%s)", s.Name, s.Key)
		if !tunable(s.Key) {
			item += fmt.Sprintf(", default %q", s.Default)
		}
		items = append(items, item)
	}
	return items, nil
}

// flowDefaults lists the built-in settings, such as windows, of each kind of flow.
func flowDefaults(ctx context.Context, v version) ([]string, error) {
	var items []string
	for _, flow := range []string{"a:as2", "a:as4", "a:peppol", "a:other"} {
		out, err := run(ctx, v.dir, v.program, "config", "flow", flow, "-o", "json")
		if err != nil {
			return nil, err
		}
		defaults, err := parseFlow(out)
		if err != nil {
			return nil, err
		}
		items = append(items, defaults...)
	}
	return items, nil
}

func parseFlow(out string) ([]string, error) {
	var flow struct {
		Scope    string
		Settings []struct {
			Name, Keys string
			Value      any
		}
	}
	if err := json.Unmarshal([]byte(out), &flow); err != nil {
		return nil, fmt.Errorf("parsing the output of config flow: %w", err)
	}
	var items []string
	for _, s := range flow.Settings {
		item := fmt.Sprintf("%s of flow %s for keys %s", s.Name, flow.Scope, s.Keys)
		// These follow the key version, which a ledger keeps until it activates another.
		if s.Name != "extractors" && s.Name != "sellers" && s.Name != "hash" {
			item += fmt.Sprintf(", default %v", s.Value)
		}
		items = append(items, item)
	}
	return items, nil
}
