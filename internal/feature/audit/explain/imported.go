package explain

import (
	"cmp"
	"context"
	"errors"

	"dedupledger/client"
	"dedupledger/internal/base/visible"
	"dedupledger/internal/core/review"
	"dedupledger/internal/keys/diff"
	"dedupledger/ledger"
)

// ImportedError means that an original has no payload here, because it was imported from a file.
// It holds what the import has kept, and is also an ExpiredError.
type ImportedError struct {
	File     string // for people
	Accounts string // for diff.Document.CheckAccounts, or ""
}

func (e *ImportedError) Error() string {
	return "The original was imported from “" + e.File + "”, and its content is not stored."
}

func (e *ImportedError) Unwrap() error { return ExpiredError(e.Error()) }

// ImportOf returns nil unless an event is a document that `dedup import --documents` has registered.
func ImportOf(e *ledger.Event) *ImportedError {
	switch {
	case e.Row != nil:
		return importOf(&e.Row.Origin, e.Row.SourceName, e.Row.Accounts)
	case e.Record != nil:
		return importOf(&e.Record.Origin, e.Record.SourceName, e.Record.Accounts)
	}
	return nil
}

func importOf(origin *ledger.Origin, name, accounts string) *ImportedError {
	// Release 0.7.0 stored the file's name only as the attempt.
	file := cmp.Or(review.SourceName(name), visible.Text(origin.Attempt))
	if origin.Ingress != ledger.IngressImport || origin.Client == ledger.ReleaseClient || file == "" {
		return nil
	}
	return &ImportedError{File: file, Accounts: accounts}
}

// retrieveOriginal prefers a payload, which an imported document has if it was resent through Kafka.
func (in *Inspector) retrieveOriginal(ctx context.Context, e *ledger.Event, events []ledger.Event) (*Payload, error) {
	b, err := in.Retrieve(ctx, ArrivalOf(e), events)
	if imported := ImportOf(e); imported != nil && errors.As(err, new(ExpiredError)) {
		return nil, imported
	}
	return b, err
}

// Account puts the result of diff.Document.CheckAccounts into a sentence, if it calls for one.
func Account(bank string) string {
	switch bank {
	case client.BankChanged:
		return "The bank account or payee has changed."
	case client.BankUnchanged:
		return "The bank account is unchanged."
	case "":
		return ""
	}
	return diff.Unchecked
}
