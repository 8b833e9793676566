package cli

import (
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/config"
	"dedupledger/internal/config/clients"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/program/app"
	"dedupledger/internal/program/command/setup"
	"dedupledger/internal/program/command/try"
)

// topicFlags are the flags that `dedup try` and `dedup init` share.
type topicFlags struct {
	kafka, registry, window string
	scopeFrom               string
	keys, assignments       []string // keys has the values of --id
}

func (f *topicFlags) add(c *cobra.Command) {
	flags := c.Flags()
	flags.StringVar(&f.kafka, "kafka", "", "`BROKERS` as host[:port],...; SSL:// or SASL_SSL:// turns TLS on")
	flags.StringArrayVar(&f.keys, "id", nil, "where a record has its ID: `PLACE` is dedup-key, JSON pointers such as /id or /shop,/order/no, header:NAME, "+
		"cloudevents, content, debezium or record-key; record-key can join others, as in record-key,/state")
	flags.StringVar(&f.scopeFrom, "scope-from", "", "`SOURCE` of a record's scope: key if each record key is tenant:flow, or topic to compare all records with each other (default: key on a raw-ingest topic, otherwise topic)")
	flags.StringVar(&f.window, "window", "", "`DURATION` for which a key suppresses resends (default 30d)")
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

// rule returns --id and --window as a rule without Match.
func (f *topicFlags) rule() (r setup.Rule, err error) {
	if len(f.keys) > 0 {
		if r.Key, err = setup.ParseKey(f.keys); err != nil {
			return r, err
		}
	}
	if err := setup.CheckScopeFrom(f.scopeFrom, r.Key); err != nil {
		return r, err
	}
	err = parseGiven(givenFlag{"window", f.window, func(text string) (err error) {
		r.Window, err = setting.DurationWithin(text, rules.MinWindow, rules.MaxWindow)
		return err
	}})
	return r, err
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

// tryOptions reads a topic with the filter's code under a configuration.
func tryOptions(cfg *config.Config, topic string) (*try.Options, error) {
	set, err := cfg.Rules()
	if err != nil {
		return nil, err
	}
	e, err := app.NewEvaluator(cfg, set)
	if err != nil {
		return nil, err
	}
	router, err := cfg.Router()
	if err != nil {
		return nil, err
	}
	_, fixed := router.FixedScope(topic)
	return &try.Options{
		ScopesInRecords: !fixed,
		Topic:           topic, Who: clients.Principal(cfg.Kafka), Client: append(clients.KafkaOptions(cfg.Kafka), kgo.ClientID("dedup-ledger-try")),
		Rules: try.Rules{NewDecoder: func() try.Decoder { return e.Topic(topic) }, Decide: e.Decide}, Flows: set,
	}, nil
}
