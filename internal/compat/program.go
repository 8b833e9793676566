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

var flagLine = regexp.MustCompile(`(?m)^ {2}(?:(-\w), | {4})(--[\w-]+)( \S)?`)

// flags lists the flags in a help text, with VALUE after those that take one.
func flags(command, help string) (items []string) {
	for _, m := range flagLine.FindAllStringSubmatch(help, -1) {
		short, long, value := m[1], m[2], ""
		if m[3] != "" {
			value = " VALUE"
		}
		items = append(items, command+" "+long+value)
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
	var all []struct{ Name, Key, Default string }
	if err := json.Unmarshal([]byte(out), &all); err != nil {
		return nil, fmt.Errorf("parsing the output of config env: %w", err)
	}
	var items []string
	for _, s := range all {
		items = append(items, fmt.Sprintf("%s (%s), default %q", s.Name, s.Key, s.Default))
	}
	return items, nil
}
