package app

import (
	"context"
	"sync"
	"time"

	"dedupledger/internal/feature/actions"
	"dedupledger/internal/keys/decode"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// actionRules returns how operator actions key a record.
func actionRules(evaluator *decode.Evaluator, set *rules.Set) actions.Rules {
	decoderAt := func(topic string, firstSeen time.Time) actions.Decoder {
		then := *evaluator
		then.Keyer = rules.NewKeyer(set).At(firstSeen)
		return then.Decoder(topic)
	}
	return actions.Rules{Decoder: evaluator.Decoder, DecoderAt: decoderAt, Choose: evaluator.Choose}
}

// pageRules is actionRules for many records. Each of its decoders would ask the ledger for the same destinations.
func pageRules(evaluator *decode.Evaluator, set *rules.Set) func() actions.Rules {
	return func() actions.Rules {
		own := *evaluator
		own.Destinations = &keptDestinations{ledger: evaluator.Destinations, scopes: map[flowOnTopic][]string{}}
		return actionRules(&own, set)
	}
}

type flowOnTopic struct{ topic, clean, tenantFlow string }

// keptDestinations remembers the answers to queries for one flow, which is what an evaluator asks.
type keptDestinations struct {
	ledger topics.Destinations

	mu     sync.Mutex
	scopes map[flowOnTopic][]string
}

func (k *keptDestinations) Destinations(ctx context.Context, q *ledger.DestinationQuery) ([]string, error) {
	if len(q.TenantFlows) != 1 || q.Store {
		return k.ledger.Destinations(ctx, q)
	}

	k.mu.Lock()
	defer k.mu.Unlock()
	asked := flowOnTopic{q.Topic, q.Clean, q.TenantFlows[0]}
	if scopes, known := k.scopes[asked]; known {
		return scopes, nil
	}

	scopes, err := k.ledger.Destinations(ctx, q)
	if err == nil {
		k.scopes[asked] = scopes
	}
	return scopes, err
}
