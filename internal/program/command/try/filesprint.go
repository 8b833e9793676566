package try

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"dedupledger/client"
	"dedupledger/internal/core/review"
	"dedupledger/internal/keys/diff"
	"dedupledger/internal/program/command/files"
	"dedupledger/ledger"
)

const shownFields = 10

// Print writes the report as text. The counts come last, where a terminal leaves them in view.
// It has no columns, which one long name would widen for all.
func (r *FileReport) Print(w io.Writer) error {
	var resent []*Document
	var counts review.OutcomeCounts
	verdicts := map[string]ledger.Verdict{"NEW": ledger.New, "SEEN": ledger.Seen, "DRIFT": ledger.Drift, "INVALID": ledger.Invalid}
	for _, d := range r.Documents {
		counts[ledger.OutcomeOf(verdicts[d.Verdict], d.Reason)]++
		if d.Fields == nil && d.Original != nil {
			resent = append(resent, d)
		}
	}
	section(w, "Resent", resent, func(d *Document) {
		if strings.HasPrefix(d.Number, "sha256:") { // a content key means nothing to a reader
			fmt.Fprintf(w, "  %s repeats %s\n", d.Source, d.Original)
		} else {
			fmt.Fprintf(w, "  %s repeats %s of %s\n", d.Source, files.Quote(d.Number), d.Original)
		}
	})
	printFindings(w, r.Documents, r.Skipped)
	r.printTypes(w)
	fmt.Fprintf(w, "%s in %s, read %s", files.Counted(len(r.Documents), "document"), files.Counted(r.Files, "file"), r.Order)
	if len(r.Skipped) > 0 {
		fmt.Fprintf(w, "; %d skipped", len(r.Skipped))
	}
	v := r.Verdicts
	_, err := fmt.Fprintf(w, "\n%s\n%d NEW, %d SEEN, %d DRIFT, %d INVALID\n", counts.Outcomes(), v.New, v.Seen, v.Drift, v.Invalid)
	return err
}

// The ranks of documents, by how urgently someone should look at them.
const (
	rankBank = iota
	rankChanged
	rankUnreadable
	rankOther
)

func (d *Document) rank() int {
	switch {
	case d.Fields != nil && d.BankAccount == client.BankChanged:
		return rankBank
	case d.Fields != nil:
		return rankChanged
	case d.Verdict == ledger.Invalid.String():
		return rankUnreadable
	}
	return rankOther
}

func printFindings(w io.Writer, documents []*Document, skipped []files.Skipped) {
	var by [rankOther + 1][]*Document
	for _, d := range documents {
		by[d.rank()] = append(by[d.rank()], d)
	}
	section(w, "Changed", slices.Concat(by[rankBank], by[rankChanged]), func(d *Document) { d.printChanges(w) })
	section(w, "Unreadable", by[rankUnreadable], func(d *Document) { fmt.Fprintf(w, "  %s: %s (%s)\n", d.Source, d.Cause, d.Reason) })
	section(w, "Skipped", skipped, func(s files.Skipped) { fmt.Fprintf(w, "  %s\n", s) })
}

func section[T any](w io.Writer, title string, items []T, show func(T)) {
	if len(items) == 0 {
		return
	}
	fmt.Fprintln(w, title)
	for _, item := range items {
		show(item)
	}
	fmt.Fprintln(w)
}

func (d *Document) printChanges(w io.Writer) {
	format, original := "  %s changes %s of %s\n", cmp.Or(d.Original, &files.Source{File: "an earlier delivery"})
	switch d.Reason {
	case ledger.ReasonOtherDocument:
		fmt.Fprintf(w, "  %s is another document, %s, under the control number of %s\n", d.Source, files.Quote(d.Number), original)
		return
	case ledger.ReasonEqualFile:
		fmt.Fprintf(w, "  %s has the same content as %s, and no number says whether it is a resend\n", d.Source, original)
		return
	case ledger.ReasonCorrection:
		format = "  %s is a new version of %s of %s, and passes without a review\n"
	case ledger.ReasonSameBody:
		format = "  %s is %s, with the same content as %s\n"
	case ledger.ReasonOtherYear:
		format = "  %s is %s again, dated in another year than %s\n"
	case ledger.ReasonSameInvoice:
		format = "  %s is %s again, in another format or from another sender than %s\n"
	case ledger.ReasonOtherRecipient:
		format = "  %s is %s again, for another recipient than %s\n"
	case ledger.ReasonReverted:
		format = "  %s takes %s of %s back to an earlier version\n"
	}
	fmt.Fprintf(w, format, d.Source, files.Quote(d.Number), original)
	if d.BankAccount == client.BankUnchecked {
		fmt.Fprintf(w, "    %s\n", diff.Unchecked)
	}
	shown := d.Changes[:min(len(d.Changes), shownFields)]
	for _, change := range shown {
		fmt.Fprintf(w, "    %s\n", change)
	}
	if more := d.ChangeCount - len(shown); more > 0 {
		fmt.Fprintf(w, "    and %d more\n", more)
	} else if len(shown) == 0 {
		fmt.Fprintf(w, "    %s\n", d.Summary)
	}
}
