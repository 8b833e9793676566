package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"dedupledger/internal/program/command/setup"
	"dedupledger/topics"
)

// topicFlags are the flags that `dedup try` and `dedup init` share.
type topicFlags struct {
	kafka, registry, window string
	tenant, flow, into      string
	scopeFrom, checkIgnore  string
	hashIgnore              []string
	keys, assignments       []string // keys has the values of --id
}

func (f *topicFlags) add(c *cobra.Command) {
	flags := c.Flags()
	flags.StringVar(&f.kafka, "kafka", "", "`BROKERS` as host[:port],...; SSL:// or SASL_SSL:// turns TLS on")
	flags.StringArrayVar(&f.keys, "id", nil, "where a record has its ID: `PLACE` is dedup-key, a JSON pointer such as /id, header:NAME, record-key, "+
		"cloudevents, debezium or content; join pointers, headers and record-key with commas")
	flags.StringVar(&f.tenant, "tenant", "", "where a record has its tenant: `PLACE` is "+topics.TenantForms+
		" (default: tenant:flow in the record key of a raw-ingest topic; otherwise none, with record-key added to the ID)")
	flags.StringVar(&f.flow, "flow", "", "`NAME` of the flow, unless the records name theirs (default: the topic's name)")
	flags.StringVar(&f.window, "window", "", "`DURATION` for which an ID holds back resends (default 30d)")
	flags.StringVar(&f.into, "into", "", "the clean `TOPIC`; if another listed topic writes to it, its tenant and flow are the defaults")
	flags.StringVar(&f.scopeFrom, "scope-from", "", "`SOURCE` key says that each record key is tenant:flow")
	flags.StringSliceVar(&f.hashIgnore, "hash-ignore", nil, "`POINTERS` of the fields that a retry sets anew; they become the hash_ignore of the topic's flow")
	flags.StringVar(&f.checkIgnore, "check-ignore", "", "`PLACES` about which the check asks nothing, such as a header that a retry sets anew; join them with commas")
	flags.StringVar(&f.registry, "schema-registry", "", "`URL` of the Schema Registry, for Avro values")
	flags.StringArrayVar(&f.assignments, "set", nil, "any other setting as `KEY=VALUE`, such as kafka.tls.ca_file=ca.crt; repeatable")
}

// settings returns those that the flags give.
func (f *topicFlags) settings(environment setup.Settings) (setup.Settings, error) {
	s := setup.Settings{}
	for _, a := range f.assignments {
		if err := s.Set(a); err != nil {
			return nil, fmt.Errorf("--set: %w", err)
		}
	}
	return s, parseGiven(
		givenFlag{"kafka", f.kafka, func(text string) error { return s.Kafka(text, environment) }},
		givenFlag{"schema-registry", f.registry, s.SchemaRegistry})
}

// wanted returns the members of the entry that the flags give.
func (f *topicFlags) wanted() (w setup.Wanted, err error) {
	if len(f.keys) > 0 {
		w.ID, err = setup.ParseID(f.keys)
		if err != nil {
			return w, err
		}
	}
	w.HashIgnore = f.hashIgnore
	if n := slices.IndexFunc(w.HashIgnore, func(path string) bool { return !strings.HasPrefix(path, "/") }); n >= 0 {
		return w, fmt.Errorf("--hash-ignore %.100q: write a pointer such as /sentAt; for a header, use --check-ignore", w.HashIgnore[n])
	}
	member := func(flag, name, text string) givenFlag {
		return givenFlag{flag, text, func(text string) error { return w.Set(name, text) }}
	}
	err = parseGiven(
		member("tenant", "tenant", f.tenant), member("flow", "flow", f.flow), member("window", "window", f.window), member("into", "clean", f.into),
		member("check-ignore", "check_ignore", f.checkIgnore), givenFlag{"scope-from", f.scopeFrom, w.SetScopeFrom})
	return w, err
}

// entryFlags are those that describe a topic's entry, besides --id.
func entryFlags() []string {
	return []string{"tenant", "flow", "window", "into", "scope-from", "hash-ignore", "check-ignore"}
}

// addAccept adds the flag that overrules a setup.Guard.
func addAccept(c *cobra.Command, into *[]string) {
	c.Flags().StringArrayVar(into, "accept", nil, "go on although the check of this `TOPIC` refuses its entry; repeatable")
}

// givenFlag is a flag that is parsed unless it is empty.
type givenFlag struct {
	name, text string
	parse      func(string) error
}

func parseGiven(flags ...givenFlag) error {
	for _, f := range flags {
		if f.text == "" {
			continue
		}
		if err := f.parse(f.text); err != nil {
			return fmt.Errorf("--%s: %w", f.name, err)
		}
	}
	return nil
}
