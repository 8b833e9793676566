package try

import (
	"errors"
	"fmt"
	"io"

	"dedupledger/internal/program/command/files"
)

// ImportReport is the result of Import, and the JSON of `dedup import --documents`.
type ImportReport struct {
	ImportCounts
	DryRun  bool            `json:"dryRun"`
	State   string          `json:"state"`
	LeftOut []*Document     `json:"leftOut"` // changed bank accounts, other changes, and then the unreadable
	Skipped []files.Skipped `json:"skipped"`
	// NotProtected lists the documents that Unprotected counts.
	NotProtected []files.Source `json:"notProtected,omitempty"`

	Numbered bool     `json:"-"` // a document has a key of its own
	Warnings []string `json:"warnings,omitempty"`

	undated int    // of the expired documents, those whose files have no real time
	oldest  string // the first expired file and its date, in words
}

// ImportCounts go into the audit log. Those after Documents add up to it.
type ImportCounts struct {
	Files      int `json:"files"`
	Unsplit    int `json:"unsplit"` // batches that count as one document
	Documents  int `json:"documents"`
	Imported   int `json:"imported"`
	Versions   int `json:"versions"`
	Known      int `json:"known"`
	Expired    int `json:"expired"`
	Changed    int `json:"changed"`
	Unreadable int `json:"unreadable"`
	// Unprotected documents are in the ledger only under a type's former number, series or issuer.
	Unprotected int `json:"unprotected,omitempty"`
}

// Print writes the report as text.
func (r *ImportReport) Print(w io.Writer) error {
	printFindings(w, r.LeftOut, r.Skipped)
	section(w, "Not protected", r.NotProtected, func(s files.Source) { fmt.Fprintf(w, "  %s\n", s) })
	_, err := fmt.Fprintf(w, `%s in %s, read oldest first
  imported   %9d  first copies
  versions   %9d  later versions, imported too
  known      %9d  resends, or already in the ledger
  expired    %9d  window has ended; skipped
  changed    %9d  only listed
  unreadable %9d  only listed
`, files.Counted(r.Documents, "document"), files.Counted(r.Files, "file"), r.Imported, r.Versions, r.Known, r.Expired, r.Changed, r.Unreadable)
	if r.Unprotected > 0 {
		_, err = fmt.Fprintf(w, "  unprotected %8d  known only by a type's former fields; only listed\n", r.Unprotected)
	}
	if r.DryRun {
		_, err = fmt.Fprintln(w, "dry run: nothing was changed")
	}
	return err
}

// Incomplete returns an error if a document was not judged, not listed or not protected.
func (r *ImportReport) Incomplete() error {
	return errors.Join(r.wrongTimes(), r.unread(), r.knownByReplacedFields())
}

func (r *ImportReport) wrongTimes() error {
	const repair = "give the files the times at which they were processed, and repeat the import (docs/operator/import-history.md#file-times)"
	switch {
	case r.undated > 0:
		return fmt.Errorf("skipped %s in files without a real time (%s): %s", files.Counted(r.undated, "document"), r.oldest, repair)
	case r.Expired > 0 && r.Expired == r.Documents-r.Unreadable:
		return fmt.Errorf("nothing was imported, because every window has ended (%s): if that date is wrong, %s", r.oldest, repair)
	}
	return nil
}

func (r *ImportReport) unread() error {
	if all := r.Changed + r.Unreadable; all > len(r.LeftOut) {
		return fmt.Errorf("only %d of %d changed or unreadable documents are listed: import fewer files to see the others", len(r.LeftOut), all)
	}
	if n := r.Unreadable + files.Failures(r.Skipped); n > 0 {
		return fmt.Errorf("%s could not be read: fix or remove those listed, and repeat the import", files.Counted(n, "document"))
	}
	return nil
}
