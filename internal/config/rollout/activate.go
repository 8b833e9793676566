package rollout

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"dedupledger/internal/base/table"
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
	// Force accepts that duplicates can pass.
	Force bool
	// KeepVersion leaves a ledger in use on its key version.
	KeepVersion bool
	// WrongKeys are the topics, and globs of the scopes, whose keys under all replaced rules are wrong.
	WrongKeys []string
	// ItemsToCompare counts the open review items that were hashed under other rules than these.
	ItemsToCompare int64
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
	// Replaced counts the sets of rules that it looks up.
	Replaced int `json:"replacedRules,omitempty"`
	// Warnings name duplicates that this activation in particular can let through.
	Warnings []string `json:"warnings,omitempty"`
	// KeyVersion and WasKeyVersion are set if the ledger moves to another key version.
	KeyVersion    int `json:"keyVersion,omitempty"`
	WasKeyVersion int `json:"wasKeyVersion,omitempty"`
	// Added is set if the change alters no key.
	Added rules.Additions `json:"added,omitzero"`
	// WrongKeys are the topics and scopes whose replaced keys this activation declares wrong.
	WrongKeys []string `json:"wrongKeys,omitempty"`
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
	afterRestart                []string // what running processes go on without
	otherFile                   bool     // the flows or types differ, if only in settings that make no key
	binds                       bool     // so far, each process has applied its own flows
	movesClean                  bool     // a filter with this file may be waiting for it
	dryRun, movesPreset, preset bool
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
	ours, err = ours.replacing(&active, keepsVersion)
	if err != nil {
		return nil, err
	}
	usage, err := l.Usage(ctx)
	if err != nil {
		return nil, err
	}

	out := &Activation{Fingerprint: ours.Fingerprint, Was: active.Fingerprint, dryRun: o.DryRun}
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
	if err := c.warnOfResends(keys, out.Groups); err != nil {
		return nil, err
	}
	out.noteEnforced(c, set, keys)
	c.warnOfChangeStreams(keys)
	c.warnOfOtherFlows(keys)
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
		stored, err := a.plan(c)
		return ledger.Action{Actor: actor, Kind: "config.activate", Target: a.Fingerprint, Reason: reason, Detail: a}, stored, err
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
		g := LostGroup{Scope: k.Scope, Flow: k.Flow, Scheme: k.Scheme, Topic: k.Topic, Count: k.Count, Why: why}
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

// shownGroups are printed; all are in the JSON.
const shownGroups = 20

// Print writes the result as text.
func (a *Activation) Print(w io.Writer) error {
	if a.Was == a.Fingerprint && len(a.WrongKeys) == 0 {
		return a.printSameKeys(w)
	}
	t := table.New(w) // Flush returns any write error
	_, _ = fmt.Fprintf(t, "fingerprint %s, previously active: %s\n", a.Fingerprint, cmp.Or(a.Was, "none"))
	for _, d := range slices.Concat(a.Differences, a.OtherDifferences) {
		_, _ = fmt.Fprintf(t, "  %s\n", d)
	}
	_, _ = fmt.Fprintf(t, "%d live keys: %d will not be found by these rules, %d may get a different key\n", a.Live, a.Lost, a.Unsure)
	if len(a.KeyGlobs) > 0 {
		_, _ = fmt.Fprintf(t, "Messages that match %s may get a different key too; they are not counted.\n", someOf(a.KeyGlobs))
	}
	lookedUp := a.Replaced > 0 && len(a.Warnings) == 0
	if lookedUp && len(a.Groups) > 0 {
		_, _ = fmt.Fprintln(t, "The filter also looks them up under the replaced rules, so a resend with the same payload stays SEEN.")
	}
	for _, g := range a.Groups[:min(len(a.Groups), shownGroups)] {
		if lookedUp && g.Fate == "lost" {
			g.Fate = "changed"
		}
		_, _ = fmt.Fprintf(t, "  %s\t%d\t%s\tflow %s\t%s:\t%s\n", g.Fate, g.Count, g.Scope, g.Flow, g.Scheme, g.Why)
	}
	if more := len(a.Groups) - shownGroups; more > 0 {
		_, _ = fmt.Fprintf(t, "  and %d more lines; -o json has all\n", more)
	}
	if len(a.Groups) > 0 && !a.onlyIDs {
		_, _ = fmt.Fprintln(t, "Counts are estimates by scope, flow and scheme, since no payloads are stored.\n"+
			"Keys sent in dedup-key are always found. Rules with `key` were not evaluated per key.")
	}
	a.printLookup(t)
	if len(a.Omitted) > 0 {
		_, _ = fmt.Fprintf(t, "warning: this configuration will not filter %s; to keep a topic, list it in topics.ids or match it with topics.raw\n", someOf(a.Omitted))
	}
	a.printMoved(t)
	a.printRollout(t)
	return t.Flush()
}

func (a *Activation) printSameKeys(w io.Writer) error {
	t := table.New(w) // Flush returns any write error
	_, _ = fmt.Fprintf(t, "the key rules of this configuration (fingerprint %s) are the active ones\n", a.Fingerprint)
	if a.otherFile {
		_, _ = fmt.Fprintln(t, "Its flows or types differ in settings that make no key.")
	} else {
		_, _ = fmt.Fprintln(t, "So are its flows and types. A change of any other setting needs a restart.")
	}
	for _, d := range a.OtherDifferences {
		_, _ = fmt.Fprintf(t, "  %s\n", d)
	}
	a.printMoved(t)
	if a.otherFile || a.changesMore() {
		a.printRollout(t)
	}
	return t.Flush()
}

// changesOnlyEntries reports whether the rules differ only in topics.ids, and every live key stays.
func (a *Activation) changesOnlyEntries() bool {
	isOther := func(difference string) bool { return !strings.HasPrefix(difference, "topics.ids: ") }
	return len(a.Differences) > 0 && len(a.Groups) == 0 && !slices.ContainsFunc(a.Differences, isOther)
}

func (a *Activation) printLookup(w io.Writer) {
	if a.KeyVersion != 0 {
		_, _ = fmt.Fprintf(w, "Key version %d replaces version %d.\n", a.KeyVersion, a.WasKeyVersion)
		if a.WasKeyVersion < int(msgkey.Version3) {
			_, _ = fmt.Fprintln(w, "The default hash mode changes from raw to body.")
		} else if a.WasKeyVersion == int(msgkey.Version3) {
			_, _ = fmt.Fprintln(w, "The alias document now follows each document's type, so declared changes pass as corrections (docs/engineer/when-a-document-comes-again.md).\n"+
				"A changed 810, 850, 856 or EDIFACT message still meets its stored original; a changed 820, 835, 210 or 880 does not.\n"+
				"To hold redated XML invoices too, set invoice_date: year.")
		}
		a.printVersionChanges(w)
	}
	if a.formats != "" {
		_, _ = fmt.Fprintln(w, a.formats)
	}
	if a.onlyIDs || a.changesOnlyEntries() {
		a.printIDs(w)
	} else if a.Replaced > 0 && a.movesPreset {
		_, _ = fmt.Fprintf(w, "Until %s, old keys still count: resends are held, versions join their documents, and a reused control number goes to review.\n"+
			"A document of an unsplit batch is NEW if it comes alone.\n", a.PreviousUntil.Format(time.RFC3339))
	} else if a.Replaced > 0 && a.Added.Empty() && a.preset {
		a.printDocuments(w)
	} else if a.Replaced > 0 && a.Added.Empty() {
		_, _ = fmt.Fprintf(w, "Until %s, a record is SEEN if its key under replaced rules is live with the same payload (%d sets kept).\n"+
			"Where a key changes, a resend with another payload is NEW, and so is an API registration.\n"+
			"If the hash mode changes too, only identical bytes are the same payload: a resend with a new envelope time is NEW.\n",
			a.PreviousUntil.Format(time.RFC3339), a.Replaced)
	}
	if len(a.AddedTypes) > 0 {
		_, _ = fmt.Fprintf(w, "New types: %s. Their earlier files are known by content, but not by number, so a changed copy can pass once.\n"+
			"To prevent that, import those files with dedup import --documents.\n", someOf(a.AddedTypes))
	}
	if len(a.RenumberedTypes) > 0 {
		_, _ = fmt.Fprintf(w, "Earlier documents of %s are known only by the old fields, so a copy in which those fields differ passes once.\n"+
			"An import does not prevent that.\n", someOf(a.RenumberedTypes))
	}
	for _, warning := range a.Warnings {
		_, _ = fmt.Fprintf(w, "warning: %s\n", warning)
	}
}
