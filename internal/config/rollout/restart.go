package rollout

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"dedupledger/internal/keys/rules"
)

// noteRollout notes whom a change concerns, and what of it needs a restart.
func (a *Activation) noteRollout(c *change) {
	if c.was == nil {
		return
	}

	a.Restart = c.restart
	a.onlyIDs = len(c.replaced) > 0 && !slices.ContainsFunc(c.replaced, func(r rules.Replaced) bool { return r.Topic == "" })
	for _, r := range c.replaced {
		if !slices.ContainsFunc(r.Keys, rules.IsVersionMark) {
			a.KeyGlobs = append(a.KeyGlobs, r.Keys...)
		}
	}

	if added := c.ours.definition.TopicsBeyond(c.was); !added.Empty() {
		a.afterRestart = append(a.afterRestart, "filter "+someOf(added.TopicNames()))
	}
	if slices.ContainsFunc(c.ours.set.Rules(), func(r rules.Rule) bool { return r.IsFast() }) {
		a.afterRestart = append(a.afterRestart, "apply a new durability: fast")
	}
}

// printRollout says what running processes do.
func (a *Activation) printRollout(w io.Writer) {
	if len(a.Refusing) > 0 {
		_, _ = fmt.Fprintf(w, "on_missing_key: invalid counts for %s from now on: unnumbered files without an ID become dead letters.\n",
			someOf(a.Refusing))
	}
	if a.ItemsToCompare > 0 {
		_, _ = fmt.Fprintf(w, "The filters will compare %d open review item(s) under these rules, and close those that equal "+
			"their message's last delivery. dedup status shows what is left.\n", a.ItemsToCompare)
	}
	changesHash := slices.ContainsFunc(a.OtherDifferences, func(d string) bool { return strings.Contains(d, " hash") })
	if a.ItemsToCompare > 0 || changesHash {
		_, _ = fmt.Fprintln(w, "A closed item stays closed, even if you take a hash_ignore back. "+
			"dedup actions --kind close --limit 0 lists them,\nand dedup release PLACE --again sends one.")
	}
	if len(a.Restart) > 0 {
		_, _ = fmt.Fprintf(w, "Running processes cannot follow a change of %s. They stop until you restart them with this configuration.\n",
			strings.Join(a.Restart, " and "))
	} else if len(a.afterRestart) > 0 {
		_, _ = fmt.Fprintf(w, "Processes need a restart only to %s.\n", strings.Join(a.afterRestart, ", or to "))
	}

	switch {
	case a.dryRun:
		_, _ = fmt.Fprintln(w, "dry run: nothing was changed")
	case len(a.Restart) > 0:
		_, _ = fmt.Fprintln(w, "active now; processes with these rules start")
	case a.movesClean:
		_, _ = fmt.Fprintln(w, "active now; running processes follow, but take topics.raw and topics.clean only from their own files")
	default:
		_, _ = fmt.Fprintln(w, "active now; running processes follow")
	}
}
