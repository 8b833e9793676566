package cli

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"dedupledger/client"
	"dedupledger/internal/base/table"
	"dedupledger/internal/config"
	"dedupledger/internal/feature/audit/explain"
	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

// flowExtractor returns an extraction function that applies a flow's rules.
func (p *program) flowExtractor(c *cobra.Command, f *keyFlags, header headerFunc) (func([]byte) *client.KeyReport, error) {
	e, err := p.explainFlows()
	if err != nil {
		return nil, err
	}
	scope, err := topics.ParseScope(f.scope)
	if err != nil {
		return nil, err
	}
	if _, known := e.Set.Flow(f.scope); !known {
		return nil, fmt.Errorf("%s: no rule matches this flow and builtin_rules is false: its records are INVALID %s", f.scope, rules.FlowUnknown)
	}
	router, err := e.Config.Router()
	if err != nil {
		return nil, err
	}
	flows, err := explain.Flows{Set: e.Set, Input: e.Input, Router: router}.On(f.topic)
	if err != nil {
		return nil, badTopic(c, f.topic, err)
	}

	warns := f.topic == ""
	return func(value []byte) *client.KeyReport {
		k := flows.Key(scope, value, header)
		if note := flows.TopicNote(k.Key); warns && note != "" {
			p.note("warning: %s: --topic TOPIC", note)
			warns = false
		}
		return k
	}, nil
}

// topicFlag checks the value of --topic, and returns it as rules.Set.TopicFor does.
func topicFlag(c *cobra.Command, cfg *config.Config, topic string) (string, error) {
	set, err := cfg.Rules()
	if err != nil {
		return "", err
	}
	router, err := cfg.Router()
	if err != nil {
		return "", err
	}

	name, err := set.TopicFor(router, topic)
	if err != nil {
		return "", badTopic(c, topic, err)
	}
	return name, nil
}

func badTopic(c *cobra.Command, topic string, err error) error {
	return usage(c, fmt.Errorf("--topic %.300q: %w", topic, err))
}

// fieldText formats a field and its location: "UNB 0020 control reference, byte 57:
// 77001".
func fieldText(f *client.KeyField) string {
	name := f.Name
	switch {
	case f.Offset != nil:
		name += fmt.Sprintf(", byte %d", *f.Offset)
	case f.Header != "" && name != "header "+f.Header:
		name += ", header " + f.Header
	}
	return name + ": " + f.Value
}

// printKeyed prints one result, with the file name if there are several files.
func (p *program) printKeyed(k keyResult, several bool) error {
	if p.output == outputLines {
		return (&rowWriter{p: p}).write(k)
	}
	return p.print(k, func(w io.Writer) error { return printKey(w, k, several) })
}

func printKey(w io.Writer, k keyResult, several bool) error {
	name := ""
	if several {
		name = k.File + "\t"
	}
	var err error
	switch {
	case k.Flow != nil:
		return printKeyFlow(w, k.KeyReport, several)
	case k.HashMode != "":
		_, err = fmt.Fprintf(w, "%s%s\t%s\t%s\n", name, cmp.Or(k.Key, "-"), k.HashMode, cmp.Or(k.CanonicalSHA256, k.SHA256))
	case k.Key != "":
		_, err = fmt.Fprintf(w, "%s%s\n", name, k.Key)
	case len(k.ControlNumbers) > 0:
		_, err = fmt.Fprintf(w, "%s%d interchanges, control numbers %s\n", name, len(k.ControlNumbers), strings.Join(k.ControlNumbers, " "))
	}
	return err
}

func printKeyFlow(w io.Writer, k *client.KeyReport, several bool) error {
	t := table.New(w)
	row := func(name, value string) {
		if value != "" {
			t.Row(name, value)
		}
	}
	if several {
		row("file", k.File)
	}
	row("flow", k.Flow.Scope)
	row("key", k.Key)
	row("no key", k.Code)
	row("advice", explain.Advice(k.Code))
	row("control numbers", strings.Join(k.ControlNumbers, " "))
	row("aliases", strings.Join(k.Flow.Aliases, " "))
	row("ledger scope", k.Flow.LedgerScope)
	row("window", k.Flow.Window)
	row("sha256", fmt.Sprintf("%s of %d bytes", k.SHA256, k.Size))
	if k.Flow.CanonicalSHA256 != "" {
		row(k.Flow.HashMode, k.Flow.CanonicalSHA256)
	}
	t.Row()
	t.Row("tried", "gives")
	for _, x := range k.Flow.Tried {
		row(triedName(&x, k.Key), x.Key+x.Code)
		for _, f := range x.Fields {
			row("", "  "+fieldText(&f))
		}
	}
	t.Row()
	t.Row("setting", "value", "from", "rule")
	for _, s := range k.Flow.Settings {
		value := valueText(s.Value)
		if s.Name == "window" && k.Flow.Window != "" && value != k.Flow.Window {
			value += ", but " + k.Flow.Window + " for this key"
		}
		t.Row(s.Name, value, s.From, strings.TrimSpace(ruleText(&s)+" "+keysText(s.Keys)))
	}
	t.Row()
	return t.Flush()
}

func triedName(x *client.Extraction, key string) string {
	switch {
	case x.Alias && x.Key == key && key != "":
		return x.Extractor + " (the key)"
	case x.Alias:
		return "alias " + x.Extractor
	case x.Taken && strings.HasPrefix(key, x.Key): // with_date adds to it
		return x.Extractor + " (the key)"
	}
	return x.Extractor
}

func keysText(glob string) string {
	if glob == "*" {
		return ""
	}
	return glob
}
