package rollout

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// noteEnforced finds the tenants that have observed documents, and whose channels leave observe mode.
func (a *Activation) noteEnforced(c *change, set *rules.Set, live []ledger.LiveKeys) {
	if c.set == nil || !c.set.Preset().Hub || !set.Preset().Hub {
		return
	}
	tenants := map[string]bool{}
	c.observedShared = !c.usage.Incomplete
	for _, k := range live {
		if tenant := ledger.Tenant(k.Scope); ledger.HasNumber(k.Scheme) && slices.Contains(c.set.ObservedChannels(tenant), k.Flow) {
			tenants[tenant], c.observedShared = true, c.observedShared && ledger.IsShared(k.Scope)
		}
	}
	for _, tenant := range slices.Sorted(maps.Keys(tenants)) {
		left := set.ObservedChannels(tenant)
		if len(left) == 0 {
			a.Enforced = append(a.Enforced, tenant)
		} else if len(left) < len(c.set.ObservedChannels(tenant)) {
			for _, flow := range left {
				a.StillObserved = append(a.StillObserved, tenant+":"+flow)
			}
		}
	}
}

// printDocuments says what becomes of known documents when the rules of a hub with the preset change.
func (a *Activation) printDocuments(w io.Writer) {
	_, _ = fmt.Fprintf(w, "Until %s, old keys still count: resends are held, and versions join their documents (%d sets kept).\n", a.PreviousUntil.Format(time.RFC3339), a.Replaced)
	if len(a.Enforced) > 0 {
		_, _ = fmt.Fprintf(w, "All channels of %s enforce, so the documents that they observed count as delivered on every channel.\n", someOf(a.Enforced))
	}
	if len(a.StillObserved) > 0 {
		_, _ = fmt.Fprintf(w, "Still observed: %s. A document that came only there passes again on an enforced channel.\n", someOf(a.StillObserved))
	}
	if len(a.Groups) > 0 || len(a.Enforced)+len(a.StillObserved) == 0 && (a.KeyVersion == 0 || len(a.Differences) > 0) {
		_, _ = fmt.Fprintln(w, "Where a document's key changes, another payload under its old key goes to review, also through the API.\n"+
			"If the old key joined different documents, name the flows with --wrong-keys, so that those pass.\n"+
			"For a type that moves to or from once or state, or a message without a number, another payload under a changed key is NEW.")
	}
}

// version5 is what an activation says when it moves a ledger to that key version.
const version5 = `Under preset: hub, known documents keep their rules. For new ones, version 5 changes this:
  A repaired creation time, or one in another format or zone, is a change.
  The first release after a blanket order (BEG02 RL) passes as its version.
  Equal claims under a new BHT03 go to review, as does an IDoc invoice, order or ship notice that is issued again.
  A single document among MIME attachments has its own key.
  A malformed XML document is INVALID even with a dedup-key.`

const version6 = `Under preset: hub, version 6 changes this:
  A document in an AS4 package, a ZIP or a mail has its own key.
  Payment files, bank statements, CDAR, Facturae, Finvoice, ebInterface and IDoc invoices are read (docs/engineer/which-documents-are-recognised.md).
  An unnumbered payment, an IDoc, TRADACOMS, VDA or HL7 with the same key and content is a resend on every channel.
An invoice, payment or statement that was known only by its package's ID or Message-ID can pass once more, under another ID.
To prevent that, import those files with dedup import --documents (docs/operator/import-history.md).`

const version7 = `Under preset: hub, version 7 changes this:
  Several documents among other files are split. A file that is named after a document travels with it in a ZIP,
  and any other is a record of its own, with the header split-beside. Redrive the dead letters split.attachments.
  An XML invoice and its Factur-X PDF in one package are one document.
  A copy with the same attachments or none is a resend. Of a mail's text, only a new bank account counts.
  A pain file with new payment IDs and a regenerated NACHA file go to review.
  tar, compressed AS2, a ZIP that starts with PK00, AppHdr and a PDF's XML under any name are opened.
  IDoc invoices without DOCNUM are read, and FatturaPA lots are split.
A document that came before this activation is compared as before, so its reminder still goes to review.`

const version8 = `Under preset: hub, version 8 changes this:
  In a package of several documents, a file also travels with the only document of its subfolder or inner package.
  If its name fits several documents, an equal name wins, and then the longest match.
  A record with split-beside has its folder in dedup-file-name, as in 4711/timesheet.pdf.
  A NACHA file goes to review if it has a known header and other content, or only new batch, trace or reference numbers.
  A bank's $$ADD line before it is skipped.
If a program writes no creation time and always the modifier A, set document_classes: [nacha=once].
A NACHA file that came before this activation is compared as before, so a copy with such changes still passes.
One that came behind a $$ADD line passes again without it, so register those files with dedup import --documents.`

const version9 = `Version 9 changes this:
  A Debezium change with a GTID is known by that, so its repeat from another server is held.
  One whose source has no log position or commit time is the dead letter debezium.no_position.
  If a record has an ID's header in several cases, the one that is written as in the configuration counts.`

const version10 = `Version 10 changes this:
  Equal Debezium changes at one position within one run of the connector all pass, as in a compressed transaction of MySQL.
  A message of pg_logical_emit_message outside a transaction is known by its LSN.
Under preset: hub, it also changes this:
  A batch that is written to raw is the dead letter container.multiple_documents, which a redrive splits.
  An invoice that comes again in another format or for another recipient goes to review, as does a PDF that has come in a package.
  A report with a known control number and content is a resend on every channel, and a full 834 roster is such a report.
  A mail with a known Message-ID, sender, date and content is a resend.`

// printVersionChanges says what each key version after 4 changes, as far as the ledger was older.
func (a *Activation) printVersionChanges(w io.Writer) {
	for i, changes := range []string{version5, version6, version7, version8, version9, version10} {
		if version := int(msgkey.Version5) + i; a.WasKeyVersion < version && version <= a.KeyVersion {
			_, _ = fmt.Fprintln(w, changes)
		}
	}
}

// noteFormats tells a hub what formats: all does, when it is turned on or could be.
func (a *Activation) noteFormats(c *change) {
	was, is := c.was.Preset(), c.ours.definition.Preset()

	switch {
	case c.was == nil || !is.Hub:
	case is.AllFormats() && !was.AllFormats():
		a.formats = "With formats: all, the consumers also get files of unknown formats, and a package of several documents in parts.\n" +
			"A package that cannot be split is a dead letter, even with a transport ID. Dead letters of unknown formats can be redriven now.\n" +
			"An unknown file that was known only by its transport ID can pass once more under another, unless you import it."
	case !is.AllFormats() && (a.KeyVersion != 0 || a.movesPreset):
		a.formats = "Unknown formats and whole packages are treated as before. To filter them too, set formats: all and activate again."
	}
}
