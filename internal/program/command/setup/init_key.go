package setup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// addKeyed gives the topics of --id their scopes and IDs.
func (i *Init) addKeyed(ctx context.Context) error {
	if len(i.Keyed) == 0 {
		return nil
	}
	active := sync.OnceValue(func() ledger.Rules {
		ctx, cancel := context.WithTimeout(ctx, probeTimeout)
		defer cancel()
		active, _ := i.ActiveRules(ctx, i.cfg) // a new database has none, and Run reports other errors
		return active
	})
	today := *i.cfg
	today.Flows = slices.Clone(today.Flows)
	if today.Preset == rules.PresetAuto {
		today.FollowLedger(active())
	}

	k := &i.keying
	k.c = i.cfg
	k.today = &today
	k.a = &i.addition
	k.topics = i.Keyed
	k.from = i.ScopeFrom
	k.isNew = i.unsaved != nil
	k.readLatest = i.ReadLatest
	k.fixedInLedger = func(topic string) bool { return fixesScope(active(), topic) }
	if err := k.run(ctx); err != nil {
		return fmt.Errorf("%s: %w", i.Path, err)
	}
	if err := i.saveInput(); err != nil {
		return RefusalError(err.Error())
	}
	return nil
}

// fixesScope reports whether a ledger's rules give a topic that it has filtered a fixed scope.
func fixesScope(active ledger.Rules, topic string) bool {
	stored, _ := rules.ParseKeyRules(active.Text) // doctor reports rules that cannot be read
	isListed := slices.ContainsFunc(stored.Outside(rules.Scopes), func(pair string) bool { return strings.HasPrefix(pair, topic+"=") })
	return isListed || slices.Contains(stored.Outside(rules.ScopeFrom), topics.ScopeFromTopic)
}

// saveInput copies the addition's topics, scopes and IDs into a new file's settings.
func (i *Init) saveInput() error {
	if i.unsaved != nil {
		maps.Copy(i.unsaved, i.addition.Settings)
		for _, path := range i.addition.Removed {
			delete(i.unsaved, path)
		}
	}
	return errors.Join(
		i.saveEntries("topics.scopes", "DEDUP_TOPICS_SCOPES", i.addition.Scopes),
		i.saveEntries("topics.ids", "DEDUP_TOPICS_IDS", i.addition.IDs))
}

func (i *Init) saveEntries(path, variable string, entries map[string]string) error {
	if len(entries) == 0 {
		return nil
	}
	if _, is := i.overridden[path]; is {
		return fmt.Errorf("%s is set by a variable or flag, which would override the file: add the topic to %s or the flag too", path, variable)
	}
	if i.unsaved == nil {
		return nil
	}

	var pairs []string
	for _, topic := range slices.Sorted(maps.Keys(entries)) {
		pairs = append(pairs, topic+"="+entries[topic])
	}
	i.unsaved[path] = strings.Join(pairs, ",")
	return nil
}
