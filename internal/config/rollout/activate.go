package rollout

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unique"

	"dedupledger/internal/base/wait"
	"dedupledger/internal/config"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// ActivateOptions are the inputs of `dedup config activate`.
type ActivateOptions struct {
	Config *config.Config
	Actor  string
	Reason string
	DryRun bool
	// Force accepts that duplicates can pass, and that batches in raw become dead letters.
	Force bool
	// KeepVersion leaves a ledger in use on its key version.
	KeepVersion bool
	// KeepClean, if set, is asked about the filtered topics whose window gets longer.
	KeepClean CleanKeeper
	// WrongKeys are the topics, and globs of the scopes, whose keys under all replaced rules are wrong.
	WrongKeys []string
	// ItemsToCompare counts the open review items that were hashed under other rules than these.
	ItemsToCompare int64
	// Held, if set, lets topics wait for the items of their wrong keys.
	Held Held
	// Batches, if set, keeps a ledger from key version 10 while batches are written to raw.
	Batches BatchFinder
	// Say receives progress messages.
	Say func(format string, args ...any)
}

// Activation is the result of an activation or a dry run.
type Activation struct {
	Fingerprint string      `json:"fingerprint"`
	Was         string      `json:"was,omitempty"` // the previously active fingerprint, if any
	Activated   bool        `json:"activated"`
	Differences []string    `json:"differences,omitempty"`
	Live        int64       `json:"liveKeys"` // in the whole ledger
	Lost        int64       `json:"lost"`     // live keys that the new rules cannot match
	Unsure      int64       `json:"unsure"`   // live keys whose resend may get a different key
	Groups      []LostGroup `json:"groups,omitempty"`
	// OtherDifferences are those of the settings that make no key.
	OtherDifferences []string `json:"otherDifferences,omitempty"`
	// PreviousUntil is when the filter stops looking up the keys of the replaced rules.
	PreviousUntil time.Time `json:"previousKeysUntil,omitzero"`
	// StoredWindowsUntil is when the stored keys end whose flows get a longer window.
	StoredWindowsUntil time.Time `json:"storedWindowsUntil,omitzero"`
	// Replaced counts the sets of rules that it looks up.
	Replaced int `json:"replacedRules,omitempty"`
	// Warnings name duplicates that this activation in particular can let through.
	Warnings []string `json:"warnings,omitempty"`
	// KeyVersion and WasKeyVersion are set if the ledger moves to another key version.
	KeyVersion    int `json:"keyVersion,omitempty"`
	WasKeyVersion int `json:"wasKeyVersion,omitempty"`
	// RawBatches are the scopes whose unsplit batches keep the ledger from key version 10.
	RawBatches []string `json:"unsplitBatches,omitempty"`
	// Added is set if the change alters no key.
	Added rules.Additions `json:"added,omitzero"`
	// WrongKeys are the topics and scopes whose replaced keys this activation declares wrong.
	WrongKeys []string `json:"wrongKeys,omitempty"`
	// Waiting are the topics that wait for the items of wrong keys. HeldResends counts the copies that those
	// keys have held without an item, and DeadLetters the open ones of their topics and scopes.
	Waiting     []WaitingTopic `json:"waitingTopics,omitempty"`
	HeldResends int64          `json:"heldResends,omitempty"`
	DeadLetters int64          `json:"deadLetters,omitempty"`
	// Omitted are the topics that have been filtered, and that this configuration leaves out.
	Omitted []string `json:"omittedTopics,omitempty"`
	// Enforced are the tenants whose observed documents count on every channel from now on. StillObserved
	// are the scopes that keep other tenants, which now enforce a channel, from that.
	Enforced      []string `json:"enforcedTenants,omitempty"`
	StillObserved []string `json:"stillObserved,omitempty"`
	// AddedTypes are the new document types of a ledger that is in use.
	AddedTypes []string `json:"addedTypes,omitempty"`
	// RenumberedTypes take their number, series or issuer from other fields than before.
	RenumberedTypes []string `json:"renumberedTypes,omitempty"`
	// KeyGlobs are the keys of the changed rules for single partners. Live keys are not counted by them.
	KeyGlobs []string `json:"keyGlobs,omitempty"`
	// Restart names the changed settings for which running processes stop until they are restarted.
	Restart []string `json:"restartFor,omitempty"`
	// ItemsToCompare is as in ActivateOptions.
	ItemsToCompare int64 `json:"itemsToCompare,omitempty"`
	// Moved are the filtered topics that get another clean topic.
	Moved []MovedOutput `json:"movedOutputs,omitempty"`
	// Refusing are the globs of the rules whose on_missing_key: invalid counts from now on.
	Refusing []string `json:"refusingUnkeyed,omitempty"`

	onlyIDs                     bool     // the change replaces only entries of topics.ids
	resentScopes                []string // of HeldResends
	redrivesToSource            bool     // some of DeadLetters need --write-to-source
	afterRestart                []string // what running processes go on without
	otherFile                   bool     // the flows or types differ, if only in settings that make no key
	binds                       bool     // so far, each process has applied its own flows
	movesClean                  bool     // a filter with this file may be waiting for it
	dryRun, movesPreset, preset bool
	storedWindow                time.Duration
	formats                     string // what the activation says about that setting
}

// LostGroup counts the affected live keys of one scope, flow, scheme and raw topic.
type LostGroup struct {
	Scope  string `json:"ledgerScope"`
	Flow   string `json:"flow"`
	Scheme string `json:"scheme"`
	Topic  string `json:"topic,omitempty"`
	Count  int64  `json:"count"`
	Fate   string `json:"fate"` // lost, unsure
	Why    string `json:"why"`
}

// Adder is the part of the ledger that a filter uses to activate its own rules.
type Adder interface {
	Usage(ctx context.Context) (*ledger.Usage, error)
	ChangeRules(ctx context.Context, was ledger.Rules, build func(*ledger.Usage) (ledger.Action, ledger.Rules, error)) error
}

// Activator is the part of the ledger that Activate uses.
type Activator interface {
	Adder
	ActiveRules(ctx context.Context) (ledger.Rules, error)
	LiveKeys(ctx context.Context, progress func(month time.Time)) ([]ledger.LiveKeys, error)
	PartitionStates(ctx context.Context) ([]ledger.PartitionState, error)
}

// Activate counts the live keys that ours would miss and, unless this is a dry
// run, makes ours the active rules.
func Activate(ctx context.Context, l Activator, set *rules.Set, ours *KeyRules, o ActivateOptions) (*Activation, error) {
	active, err := l.ActiveRules(ctx)
	if err != nil {
		return nil, fmt.Errorf("reading the active rules: %w", err)
	}
	theirs, _ := rules.ParseKeyRules(active.Text) // newChange reports rules that cannot be read
	keepsVersion := o.KeepVersion && !active.Empty
	if version, _ := theirs.Version(); keepsVersion && version < msgkey.Version3 {
		return ours.keepEarlyVersion(&active)
	}
	rawBatches, err := o.scopesWithRawBatches(ctx, set, theirs)
	if err != nil {
		return nil, err
	}
	if len(rawBatches) > 0 {
		ours, err = ours.atVersion9(theirs)
	} else {
		ours, err = ours.replacing(&active, keepsVersion)
	}
	if err != nil {
		return nil, err
	}
	usage, err := l.Usage(ctx)
	if err != nil {
		return nil, err
	}

	out := &Activation{Fingerprint: ours.Fingerprint, Was: active.Fingerprint, dryRun: o.DryRun}
	out.RawBatches = rawBatches
	out.binds = !theirs.HasBindingFile()
	out.ItemsToCompare = o.ItemsToCompare
	if !keepsVersion || theirs.ObeysInvalid() {
		out.Refusing = set.NewlyRefusing(theirs)
	}
	out.otherFile = active.Fingerprint != ours.Fingerprint || !theirs.HasFileOf(set)
	out.Moved, err = ours.movedOutputs(ctx, l)
	if err != nil {
		return nil, err
	}
	out.movesClean = len(out.Moved) > 0 && theirs.CleanNames() != ours.cleanNames

	alreadyActive := !out.otherFile && !out.changesMore()
	if alreadyActive && len(o.WrongKeys) == 0 {
		return out, nil
	}
	c, err := newChange(ours, &active, o.Force)
	if err != nil {
		return nil, err
	}
	if history := c.was.History(time.Now()); alreadyActive && !declaresMore(history, o.WrongKeys) {
		return out, nil // no replaced key is left to declare wrong
	}
	if keepsVersion {
		c.next = c.next.ObeyingAs(theirs)
	}
	c.next = c.next.WithCleanNames(ours.cleanNames)
	c.wrong, out.WrongKeys = o.WrongKeys, o.WrongKeys
	c.usage = usage
	out.OtherDifferences = set.OtherDifferences(theirs)
	out.Added = c.added()
	out.noteRollout(c)
	out.Omitted = slices.DeleteFunc(slices.Sorted(slices.Values(c.usage.Topics)), ours.reads)
	if c.set != nil {
		out.Differences, _ = ours.differences(&active) // newChange has read them
	}
	keys, err := l.LiveKeys(ctx, func(month time.Time) { o.Say("reading the live keys of %s", month.Format("2006-01")) })
	if err != nil {
		return nil, fmt.Errorf("counting live keys: %w", err)
	}
	version, _ := ours.definition.Version() // this release has made it
	out.count(set.At(version), c.set, keys)
	if err := out.noteWrongKeys(ctx, c, keys, &o); err != nil {
		return nil, err
	}
	out.noteEnforced(c, set, keys)
	c.warnOfChangeStreams(keys)
	c.warnOfOtherFlows(keys)
	if err := out.noteLongerWindows(ctx, c, keys, o.KeepClean); err != nil {
		return nil, err
	}
	if _, err := out.plan(c); err != nil || o.DryRun {
		return out, err
	}
	if err := out.store(ctx, l, c, &active, o.Actor, o.Reason); err != nil {
		return nil, fmt.Errorf("activating the rules: %w", err)
	}

	// The operator's next request must meet the new rules. They are active even if this is interrupted.
	_ = wait.For(ctx, rulesLease)
	return out, nil
}

// changesMore reports whether activating the active file again has an effect.
func (a *Activation) changesMore() bool {
	return a.binds || a.movesClean || a.ItemsToCompare > 0 || len(a.Refusing) > 0
}

// warnOfOtherFlows reveals a channel that was forgotten or misspelled.
func (c *change) warnOfOtherFlows(keys []ledger.LiveKeys) {
	preset, apart := c.ours.definition.Preset(), map[string]bool{}
	for _, k := range keys {
		if !slices.Contains(preset.Channels, k.Flow) && (k.Scheme == msgkey.Document || k.Scheme == rules.SchemeInvoice || slices.Contains(msgkey.DocumentFormats(), k.Scheme)) {
			apart[k.Flow] = true
		}
	}
	if names := slices.Sorted(maps.Keys(apart)); preset.Hub && len(names) > 0 && !slices.Equal(preset.Channels, c.was.Preset().Channels) {
		c.resends = append(c.resends, fmt.Sprintf("channels (%s) omits flows with documents, such as %s: a copy on another flow needs a review",
			strings.Join(preset.Channels, ", "), strings.Join(names[:min(len(names), shownGroups)], ", ")))
	}
}

// store replaces the active rules, with a as the audit event's detail.
func (a *Activation) store(ctx context.Context, l Adder, c *change, active *ledger.Rules, actor, reason string) error {
	err := l.ChangeRules(ctx, *active, func(u *ledger.Usage) (ledger.Action, ledger.Rules, error) {
		c.usage = u
		if err := a.renewWaits(ctx, c); err != nil {
			return ledger.Action{}, ledger.Rules{}, err
		}
		stored, err := a.plan(c)
		return ledger.Action{Actor: actor, Kind: "config.activate", Target: a.Fingerprint, Reason: reason, Detail: a.audited()}, stored, err
	})
	a.Activated = err == nil
	return err
}

// plan returns the rules to store, and notes which replaced rules the filter will look up.
func (a *Activation) plan(c *change) (ledger.Rules, error) {
	stored, history, err := c.stored()
	if err != nil {
		return ledger.Rules{}, err
	}
	if a.Replaced = c.next.CountDistinct(history); a.Replaced > 0 {
		a.PreviousUntil = slices.MaxFunc(history, func(x, y rules.Replaced) int { return x.Until.Compare(y.Until) }).Until
	}
	a.preset = c.ours.definition.Preset().Hub
	a.movesPreset = c.was.Preset().Hub != a.preset
	is, _ := c.ours.definition.Version()
	if was, _ := c.was.Version(); c.was != nil && was < is {
		a.KeyVersion, a.WasKeyVersion = int(is), int(was)
	}
	a.noteFormats(c)
	if c.was != nil {
		a.AddedTypes = c.ours.definition.TypesBeyond(c.was)
		a.RenumberedTypes = c.ours.definition.Renumbered(c.was)
	}
	a.Warnings = slices.Concat(c.risks, c.resends, c.limits())
	return stored.rules(), nil
}

func (a *Activation) count(set, was *rules.Set, keys []ledger.LiveKeys) {
	for _, k := range keys {
		a.Live += k.Count
		fate, why := set.Fate(was, k)
		g := LostGroup{Scope: k.Scope, Flow: k.Flow, Scheme: k.Scheme, Topic: k.Topic, Count: k.Count, Why: unique.Make(why).Value()}
		switch fate {
		case rules.Lost:
			a.Lost += k.Count
			g.Fate = "lost"
		case rules.Unsure:
			a.Unsure += k.Count
			g.Fate = "unsure"
		default:
			continue
		}
		a.Groups = append(a.Groups, g)
	}
	slices.SortFunc(a.Groups, func(x, y LostGroup) int {
		return cmp.Or(cmp.Compare(x.Fate, y.Fate), cmp.Compare(y.Count, x.Count),
			cmp.Compare(x.Scope, y.Scope), cmp.Compare(x.Flow, y.Flow), cmp.Compare(x.Scheme, y.Scheme), cmp.Compare(x.Topic, y.Topic))
	})
}
