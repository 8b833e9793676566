package setup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"dedupledger/client"
	"dedupledger/internal/config"
	"dedupledger/internal/keys/idcheck"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// ReadLatest is `dedup try` on the latest records of a topic. It takes a missing topic for an empty one.
type ReadLatest func(ctx context.Context, c *config.Config, topic string) (Trial, error)

// Trial is what the other commands need of that command's report.
type Trial struct {
	Check     idcheck.Result // of the topic's entry, if it has one
	Outcomes  client.Outcomes
	Keys      Keys
	Findings  []string // the fields in which copies differ
	UnreadID  string   // the --id for records in which the rules find no ID
	Undecided string   // describes the candidates, if the records do not decide between them
	Missing   bool     // the topic does not exist
	Unread    error    // why ReadAll has no result

	Flags         Wanted // that give the entry; Examine sets them
	addsRecordKey bool   // the entry has it in its ID, although they do not name it
}

// ReadAll keeps only one sample in memory at a time, because a file can add hundreds of topics.
func (read ReadLatest) ReadAll(ctx context.Context, c *config.Config, names []string) []Trial {
	trials := make([]Trial, len(names))
	for n, topic := range names {
		ctx, cancel := context.WithTimeout(ctx, probeTimeout)
		trial, err := read(ctx, c, topic)
		cancel()
		trial.Unread = err
		trials[n] = trial
	}
	return trials
}

// InUse is what a ledger says about its topics.
type InUse struct {
	Rules     ledger.Rules
	Positions []ledger.PartitionState
}

// filtered returns the raw topics that a filter has started, and that nobody has retired.
func (u *InUse) filtered() (names []string) {
	for n := range u.Positions {
		if p := &u.Positions[n]; !p.Retired && !p.Intake {
			names = append(names, p.Topic)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// mayHaveKeys is false for a topic that was empty so far. A running filter starts on a new topic at once,
// also between `dedup init --scope` and its activation. A stale position may be older than the topic's records.
func (u *InUse) mayHaveKeys(topic string) bool {
	return slices.ContainsFunc(u.Positions, func(p ledger.PartitionState) bool {
		return p.Topic == topic && (p.Decided.Offset > 0 || p.Stale)
	})
}

// Guard keeps an entry of topics.ids, or a topic's new scope, from becoming active if it would lose or double messages.
type Guard struct {
	ReadLatest ReadLatest
	ReadInUse  func(context.Context, *config.Config) (InUse, error)
	Accept     []string // the topics of --accept
	Note       func(format string, args ...any)
	Ask        func(question string) string // nil unless init runs on a terminal

	init      *Init // while it adds the topics of --id
	passed    map[string]bool
	overruled []string // the topics that only --accept has let pass
}

// ErrRefused is the cause of each error that --accept overrules.
var ErrRefused = errors.New("this configuration could lose or double messages")

// refusal is what speaks against one topic.
type refusal struct{ topic, why string }

// Check fails if c must not be activated.
func (g *Guard) Check(ctx context.Context, c *config.Config) error {
	used, err := g.ReadInUse(ctx, c)
	if err != nil {
		return err
	}
	moves, err := movesOf(c, &used)
	if err != nil {
		return err
	}
	refusals, unchecked := g.sample(ctx, c, changedEntries(c, used.Rules))
	for _, why := range unchecked {
		g.Note("warning: %s", why)
	}
	return g.decide(slices.Concat(moves, refusals))
}

// checkAdded is Check for a command that activates only added topics. Without active rules nothing
// tells which entries are new, so it takes those of the named topics.
func (g *Guard) checkAdded(ctx context.Context, c *config.Config, used *InUse, named []string) error {
	moves, err := movesOf(c, used)
	if err != nil {
		return err
	}
	moves = slices.DeleteFunc(moves, func(r refusal) bool { return !slices.Contains(named, r.topic) || g.passed[r.topic] })

	changed := changedEntries(c, used.Rules)
	if used.Rules.Text == nil {
		changed = slices.DeleteFunc(changed, func(topic string) bool { return !slices.Contains(named, topic) })
	}
	refusals, _ := g.sample(ctx, c, changed) // these commands create a missing topic, or name it
	return g.decide(slices.Concat(moves, refusals))
}

// changedEntries returns the topics whose entries the active rules lack, or have with another ID, tenant or flow.
func changedEntries(c *config.Config, active ledger.Rules) []string {
	stored, _ := rules.ParseKeyRules(active.Text) // the activation reports rules that cannot be read
	entries := stored.Entries()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.Topics.IDs)), func(topic string) bool {
		ours, _ := c.Entry(topic)
		return sameKeys(ours, entries[topic], topic)
	})
}

// sameKeys reports whether two entries give each record of a topic the same scope and key.
func sameKeys(a, b rules.Entry, topic string) bool { return a.ID.Equal(b.ID) && a.SameScopes(b, topic) }

// sample reads each topic only once in a command.
func (g *Guard) sample(ctx context.Context, c *config.Config, names []string) (refusals []refusal, unchecked []string) {
	names = slices.DeleteFunc(names, func(topic string) bool { return g.passed[topic] })
	for n, trial := range g.ReadLatest.ReadAll(ctx, c, names) {
		topic := names[n]
		g.passed = with(g.passed, topic, true)
		entry, _ := c.Entry(topic)

		switch question := g.question(ctx, c, topic, &trial); {
		case g.init != nil && g.init.keying.isOutdated:
			return nil, nil
		case question != "":
			refusals = append(refusals, refusal{topic, fmt.Sprintf("under the ID %s, %s", entry.ID, question)})
		case trial.Unread != nil:
			refusals = append(refusals, refusal{topic, fmt.Sprintf("its records cannot be read, so its ID was not checked: %s.", trial.Unread)})
		case trial.Check.Refusal != nil:
			why := fmt.Sprintf("under the ID %s, %s `dedup try %s` compares the candidates.", entry.ID, trial.Check.Refusal, topic)
			refusals = append(refusals, refusal{topic, why})
		case trial.Missing:
			unchecked = append(unchecked, topic+" does not exist, so its ID was not checked; check its spelling")
		case trial.Check.Records == 0:
			unchecked = append(unchecked, topic+" is empty, so its ID was not checked; the filter does that once it has records")
		default:
			for _, finding := range slices.Concat(trial.Check.Notes(), trial.Findings) {
				g.Note("%s: %s", topic, finding)
			}
		}
	}
	return refusals, unchecked
}

// question returns "" unless the check asks one. Only init shows what the records hold, because the other
// commands run in jobs, whose output is a log.
func (g *Guard) question(ctx context.Context, c *config.Config, topic string, t *Trial) string {
	switch r := t.Check.Refusal; {
	case g.init != nil && slices.Contains(g.init.Keyed, topic):
		return g.init.judge(ctx, c, topic, t)
	case r == nil || r.One == nil:
		return ""
	default:
		return r.String() + "\n" + g.ReadLatest.ChoicesInFile(ctx, c, topic, t)
	}
}

// acceptFlags returns what a later activation needs to pass too.
func (g *Guard) acceptFlags() (flags []string) {
	for _, topic := range slices.Compact(slices.Sorted(slices.Values(g.overruled))) {
		flags = append(flags, "--accept", topic)
	}
	return flags
}

func (g *Guard) decide(refusals []refusal) error {
	var lines, flags []string
	for _, r := range refusals {
		if slices.Contains(g.Accept, r.topic) {
			g.Note("accepted for %s: %s", r.topic, r.why)
			g.overruled = append(g.overruled, r.topic)
			continue
		}
		lines = append(lines, r.topic+": "+r.why)
		flags = append(flags, "--accept "+r.topic)
	}
	if len(lines) == 0 {
		return nil
	}
	flags = slices.Compact(slices.Sorted(slices.Values(flags)))
	return fmt.Errorf("%w:\n%s\nTo go on anyway, add %s", ErrRefused, strings.Join(lines, "\n"), strings.Join(flags, " "))
}
