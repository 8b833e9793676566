package explain

import (
	"encoding/hex"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/base/setting"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/decode"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Trial reports reg, which the filter's decoder has made of rec. The extractors run again only to show
// their fields: the scope, the key, the window and the reason code are those of reg. value is what they
// read, as Evaluator.Value returns it.
func (f Flows) Trial(rec *kgo.Record, value []byte, reg *ledger.Registration) *client.KeyReport {
	k := newKey(msgkey.Found{}, msgkey.Code(reg.Reason), rec.Value)
	scope, err := topics.ParseScope(reg.TenantFlow)
	if _, hasRules := f.Set.FlowOn(f.topic, reg.TenantFlow); err != nil || !hasRules {
		return k
	}

	shown := f.keyOf(scope, value, decode.Headers(f.Input, rec))
	k.ControlNumbers = shown.ControlNumbers
	k.Flow = &client.KeyFlow{
		Scope: reg.TenantFlow, Aliases: []string{}, HashMode: reg.HashMode, Tried: shown.Flow.Tried, Settings: shown.Flow.Settings,
	}
	switch {
	case len(reg.Keys) == 0:
		return k
	case reg.IsUnkeyed():
		k.Code = ledger.Unkeyed
		k.Note = "the record lacks its ID, and goes to clean unchecked, because its flow has on_missing_key: pass"
		return k
	}

	primary := reg.Keys[0]
	k.Key = primary.Key
	k.Extractor = shown.Extractor
	k.Flow.LedgerScope = primary.Scope
	k.Flow.Window = setting.FormatDuration(primary.Window)
	for _, alias := range reg.Keys[1:] {
		k.Flow.Aliases = append(k.Flow.Aliases, alias.Key)
	}
	if reg.HashMode != ledger.HashRaw {
		k.Flow.CanonicalSHA256 = hex.EncodeToString(reg.CanonicalSHA256[:])
	}
	return k
}
