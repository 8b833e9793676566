package setup

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/config"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

// ReadLatest is `dedup try` on the latest records of a topic.
type ReadLatest func(ctx context.Context, c *config.Config, topic string) (Trial, error)

// Trial is what init needs of that command's report.
type Trial struct {
	Records, Invalid int64
	UnreadID         string // the --id for records in which the rules find no ID
	Undecided        string // describes the candidates, if the records do not decide between them
}

// addIDs gives an entry of topics.ids to each topic whose records name their scopes.
func (k *keying) addIDs(ctx context.Context) error {
	for _, topic := range k.inRecords {
		if err := k.list(ctx, topic); err != nil {
			return err
		}
		if err := k.addWindow(ctx, topic); err != nil {
			return err
		}
	}
	return nil
}

// list writes a topic's entry, unless the file has it.
func (k *keying) list(ctx context.Context, topic string) error {
	found := k.samples[topic]
	id := k.rule.Key.id()
	was, err := rules.ParseID(k.c.Topics.IDs[topic])
	wasListed := err == nil

	if wasListed && was.Equal(id) {
		return nil
	}

	if found.records > 0 {
		if err := k.refuseDeadLetters(ctx, topic, id); err != nil {
			return err
		}
	}
	k.changesID = k.changesID || wasListed || found.filtered
	if found.heldApart {
		k.wrongKeys = append(k.wrongKeys, topic)
	}
	k.a.list(k.c, topic, id)
	return nil
}

// refuseDeadLetters fails if no record of a new topic has the ID, or if records that get a key today lack it.
func (k *keying) refuseDeadLetters(ctx context.Context, topic string, id rules.ID) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	changed := *k.today
	changed.Topics = k.c.Topics // whose topics.raw has the topic
	changed.Topics.IDs = with(changed.Topics.IDs, topic, id.String())
	after, err := k.readLatest(ctx, &changed, topic)
	if err != nil || after.Invalid == 0 {
		return err
	}

	if !k.samples[topic].filtered {
		if after.Invalid < after.Records {
			return nil
		}
		return refuse("none of the latest %d records of %s has the ID %s, so all would become dead letters. `dedup try %[2]s` suggests an ID.\n"+
			"To accept the dead letters, add %[4]q under topics.ids yourself, and run `dedup topics ensure %[2]s`", after.Records, topic, id, topic+": "+id.String())
	}
	before, err := k.readLatest(ctx, k.today, topic)
	if err != nil || after.Invalid <= before.Invalid {
		return err
	}

	remedy := "Have their producers write it"
	if k.samples[topic].explicit && !id.AfterHeader && id.Extractor != msgkey.Header {
		either := id
		either.AfterHeader = true
		remedy = "Some records have dedup-key, so try --id " + ShellWord(either.String()) + ". Or have their producers write the ID"
	}
	return refuse("%d of the latest %d records of %s lack the ID %s, so their like would become dead letters.\n"+
		"%s, or give their flows on_missing_key: pass. To accept the dead letters, add %q under topics.ids yourself, and run `dedup config activate`",
		after.Invalid-before.Invalid, after.Records, topic, id, remedy, topic+": "+id.String())
}

// window is how long a flow remembers a listed topic's IDs.
type window struct {
	length      time.Duration
	recordClock bool
}

// windowsOf returns the windows of a listed topic's sampled scopes, or else that of a scope without rules of its own.
func (k *keying) windowsOf(set *rules.Set, topic string) (all []window) {
	var scopes []string
	for scope := range k.samples[topic].scopes {
		scopes = append(scopes, scope.String())
	}
	if len(scopes) == 0 {
		scopes = []string{topics.Unknown + ":" + topics.Unknown}
	}

	id, _ := set.ID(topic)
	for _, scope := range scopes {
		if flow, known := set.FlowOn(topic, scope); known {
			all = append(all, window{flow.Decide(schemeOf(id.Extractor) + ":1").Window, flow.RecordClock})
		}
	}
	return all
}

// addWindow gives a listed topic's flows the window of --window. They get the records' clock if the
// topic's backlog can be older than the window, so that a reused ID gets the verdict that it would get live.
func (k *keying) addWindow(ctx context.Context, topic string) error {
	_, isAdded := k.a.IDs[topic]
	if !isAdded && k.rule.Window == 0 {
		return nil
	}
	set, err := k.c.Rules()
	if err != nil {
		return err
	}
	kept, err := k.sampler.retention(ctx, topic)
	if err != nil {
		return err
	}

	var needsWindow, needsClock bool
	for _, w := range k.windowsOf(set, topic) {
		if k.rule.Window > 0 && k.rule.Window != w.length {
			needsWindow = true
			w.length = k.rule.Window
		}
		needsClock = needsClock || !w.recordClock && kept > w.length && !k.samples[topic].filtered
	}

	match := everyScope
	if !k.isNew {
		match = globOf(k.samples[topic].flows())
	}
	id, _ := set.ID(topic)
	return k.addWindowRules(topic, match, keyGlob(id), needsWindow, needsClock && match != "")
}

// addWindowRules names the ID's keys in the window's rule, so that it never shortens the window of a document.
func (k *keying) addWindowRules(topic, match, keys string, needsWindow, needsClock bool) error {
	var added []Rule
	if needsClock {
		added = append(added, Rule{Match: match, RecordClock: true})
	}
	if needsWindow {
		added = append(added, Rule{Match: match, KeyGlob: keys, Window: k.rule.Window})
	}
	if needsWindow && match == "" {
		return refuse("windows belong to flows, and no record of %s names its flow yet. Leave --window out, put this rule first under flows, "+
			"and run `dedup config activate`:\n  - {match: '*:FLOW', window: %s}", topic, setting.FormatDuration(k.rule.Window))
	}

	for _, r := range added {
		if err := r.AddTo(k.c); err != nil {
			return fmt.Errorf("adding the window of %s: %w", topic, err)
		}
		k.a.Rules = slices.Insert(k.a.Rules, 0, r)
		k.addsWindow = true
	}
	return nil
}

// globOf matches the flows of every tenant. It returns "" if there are none.
func globOf(flows []string) string {
	if len(flows) == 0 {
		return ""
	}
	return "*:" + oneOf(flows)
}

func oneOf(words []string) string {
	words = slices.Compact(slices.Sorted(slices.Values(words)))
	if len(words) == 1 {
		return words[0]
	}
	return "{" + strings.Join(words, ",") + "}"
}
