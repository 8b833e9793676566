package rollout

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"dedupledger/internal/base/table"
	"dedupledger/internal/core/msgkey"
)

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
	a.printRawBatches(t)
	a.printHeld(t)
	if len(a.Omitted) > 0 {
		_, _ = fmt.Fprintf(t, "warning: this configuration will not filter %s; to keep a topic, list it in topics.ids or match it with topics.raw\n", someOf(a.Omitted))
	}
	a.printStoredWindows(t)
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
	a.printRawBatches(t)
	a.printStoredWindows(t)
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
