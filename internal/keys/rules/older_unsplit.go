package rules

import (
	"slices"
	"strings"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// linkUnsplit lets a file join the row that its interchange got before the flow was split,
// whatever its payload. Otherwise a batch that returns with one correction would pass again.
func (k Keyer) linkUnsplit(keyed *ledger.Keyed, of topics.Scope, value []byte, header split.Lookup) {
	if keyed.Document.Kind != "" || len(k.EarlierRules()) == 0 {
		return
	}

	scope := of.String()
	for _, earlier := range k.EarlierRulesOf(scope) {
		if !earlier.Concern(keyed.KeyGlobs) {
			continue
		}
		before, ours := earlier.Keyer.(Keyer)
		if !ours || !k.splits(scope) || before.splits(scope) || earlier.Wrong(scope) || !isStagedOrBatch(value, header) {
			continue
		}
		old := before.set.key(of, value, header)
		own := slices.Concat(keyed.Aliases, []string{keyed.Key.Key})
		for _, key := range slices.Concat(old.Aliases, []string{old.Key.Key}) { // a signed file's envelope is an alias
			isOwn := old.Key.Scope == keyed.Key.Scope && slices.Contains(own, key)
			namesContent := docalias.Is(key) || strings.HasPrefix(key, msgkey.Content+":")
			if old.Code != "" || isOwn || namesContent {
				continue
			}
			linked := byLastKey(*keyed)
			linked.Key.Scope, linked.Aliases = old.Key.Scope, nil
			if key != keyed.Key.Key {
				others := slices.DeleteFunc(slices.Clone(keyed.Aliases), func(alias string) bool { return alias == key })
				linked.Aliases = slices.Concat(others[:min(len(others), ledger.MaxAliases-1)], []string{key})
			}
			lookFirst(keyed, linked)
		}
		if at := slices.IndexFunc(old.Aliases, NamesBatch); at >= 0 && k.set.Preset().Hub { // it may return on any channel
			for i, channel := range before.set.sharing(k.set.inUse(), of) {
				now, _ := k.set.Flow(channel.scope)
				if i > 0 && now.Observes() != keyed.Observe {
					continue
				}
				linked := byLastKey(old)
				linked.Key.Scope, linked.Key.Key, linked.Aliases, linked.Both, linked.Observe = channel.LedgerScopeOf(old.Key.Key), old.Aliases[at], nil, true, keyed.Observe
				lookFirst(keyed, linked)
			}
		}
	}
}

func (k Keyer) splits(scope string) bool {
	flow, known := k.set.Flow(scope)
	return known && flow.Splits()
}

// isStagedOrBatch is false for the parts that a gateway has cut, which the old key confused.
func isStagedOrBatch(value []byte, header split.Lookup) bool {
	if header != nil {
		if _, staged := header(split.HeaderOrigin, 0); staged {
			return true
		}
	}
	return container.CutEDI(value, header, true).Messages > 1
}
