package app

import (
	"errors"
	"fmt"

	"dedupledger/internal/config"
	"dedupledger/internal/rules"
	"dedupledger/processor"
)

// NewEvaluator returns the filter's own code for keys and verdicts under a configuration.
// It needs no database, and connects only to the Schema Registry, when a record names a
// schema. set is cfg.Rules().
func NewEvaluator(cfg *config.Config, set *rules.Set) (*processor.Evaluator, error) {
	router, err1 := cfg.Router()
	input, err2 := cfg.Input()
	if err := errors.Join(err1, err2); err != nil {
		return nil, fmt.Errorf("compiling the topic settings: %w", err)
	}
	return &processor.Evaluator{Router: router, Input: input, Keyer: rules.NewKeyer(set), MaxRecord: cfg.Topics.MaxRecordBytes}, nil
}
