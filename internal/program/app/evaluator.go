package app

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/config"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/feature/audit/explain"
	"dedupledger/internal/feature/avro"
	"dedupledger/internal/keys/decode"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// NewEvaluator returns the filter's own code for keys and verdicts under a configuration.
// It needs no database, and connects only to the Schema Registry, when a record names a
// schema. set is cfg.Rules().
func NewEvaluator(cfg *config.Config, set *rules.Set) (*decode.Evaluator, error) {
	router, err1 := cfg.Router()
	input, err2 := cfg.Input()
	if err := errors.Join(err1, err2); err != nil {
		return nil, fmt.Errorf("compiling the topic settings: %w", err)
	}
	e := &decode.Evaluator{
		Router: set.Route(router), Input: input, Keyer: rules.NewKeyer(set), MaxRecord: cfg.Topics.MaxRecordBytes,
		Sender: explain.Sender, Numbers: explain.Numbers,
	}
	if !cfg.SchemaRegistry.URL.Empty() {
		e.Values = avroValues{avro.NewDecoder((*avro.Registry)(&cfg.SchemaRegistry)), set}
	}
	return e, nil
}

type avroValues struct {
	*avro.Decoder
	set *rules.Set
}

// Decodes selects the flows that read JSON fields. Elsewhere a leading zero byte may be EDI in UTF-16.
func (v avroValues) Decodes(s topics.Scope) bool {
	flow, known := v.set.Flow(s.String())
	return known && (slices.Contains(flow.Extractors, msgkey.JSON) || flow.ReadsChanges())
}

// avroAsJSON returns nil unless the payload is Avro and the registry soon names its schema.
func (a *app) avroAsJSON(ctx context.Context, payload []byte) []byte {
	if a.evaluator.Values == nil || len(payload) < 5 || payload[0] != 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, pingTimeout)
	defer cancel()
	json, code, err := a.evaluator.Values.AppendJSON(ctx, nil, payload)
	if code != "" || err != nil {
		return nil
	}
	return json
}

// decodeDocument is the API's decoder.
func (a *app) decodeDocument(ctx context.Context, scope topics.Scope, rec *kgo.Record, o ledger.Origin) (ledger.Registration, error) {
	// Otherwise a copy could get its old key here after a filter has delivered it under the new one.
	if err := a.followRules(ctx, a.Config.HTTP.CallTimeout); err != nil {
		return ledger.Registration{}, err
	}
	return a.evaluator.Request(ctx, timedFinder{a}, scope, rec, o)
}

// timedFinder gives each of a document's lookups http.call_timeout.
type timedFinder struct{ a *app }

func (f timedFinder) SamePayload(ctx context.Context, lookups []ledger.Lookup) ([]int, error) {
	ctx, cancel := context.WithTimeout(ctx, f.a.Config.HTTP.CallTimeout)
	defer cancel()
	return f.a.cold.SamePayload(ctx, lookups)
}
