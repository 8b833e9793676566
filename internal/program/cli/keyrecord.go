package cli

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/feature/audit/explain"
	"dedupledger/internal/program/app"
	"dedupledger/ledger"
)

// recordExtractor returns a function that decodes a value as the filter would in a record of --topic.
func (p *program) recordExtractor(c *cobra.Command, f *keyFlags) (func([]byte) *client.KeyReport, error) {
	e, err := p.explainFlows()
	if err != nil {
		return nil, err
	}
	filter, err := app.NewEvaluator(e.Config, e.Set)
	if err != nil {
		return nil, err
	}
	flows, err := explain.Flows{Set: e.Set, Input: filter.Input, Router: filter.Router}.On(f.topic)
	if err != nil {
		return nil, badTopic(c, f.topic, err)
	}

	var key []byte
	if f.recordKey != "" {
		key = []byte(f.recordKey)
	}
	var headers []kgo.RecordHeader
	for _, text := range f.headers {
		name, value, _ := strings.Cut(text, "=") // lookUp has checked it
		headers = append(headers, kgo.RecordHeader{Key: name, Value: []byte(value)})
	}
	return func(value []byte) *client.KeyReport {
		rec := &kgo.Record{Topic: f.topic, Key: key, Headers: headers, Value: value}
		reg := filter.Registration(rec, ledger.Origin{Ingress: ledger.IngressKafka})
		return flows.Trial(rec, filter.Value(rec), &reg)
	}, nil
}
