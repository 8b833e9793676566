package cold_test

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

const importScope = "t1:_documents"

// importedOrder is the file of an orderVersion. Its name and accounts have the version's number.
func importedOrder(version int, at time.Time) ledger.Registration {
	order := orderVersion(version, version)
	order.doc.Name = fmt.Sprintf("order%d.edi", version)
	order.doc.Accounts = fmt.Sprint("accounts-", version)

	return ledger.Registration{
		Origin:          ledger.Origin{Ingress: ledger.IngressImport, Client: "old/", Attempt: order.doc.Name},
		TenantFlow:      "t1:as2",
		Keys:            []ledger.Key{{Scope: importScope, Key: order.key, Window: 24 * time.Hour}},
		PayloadSHA256:   sha256.Sum256([]byte(order.payload)),
		CanonicalSHA256: sha256.Sum256([]byte(order.canon)),
		HashMode:        order.mode,
		OnDrift:         order.onDrift,
		RecordTime:      at,
		Document:        order.doc,
	}
}

func (b *bundle) importFiles(files ...ledger.Registration) []ledger.Imported {
	b.Helper()
	results, err := b.l.ImportDocuments(b.Context(), files, false)
	require.NoError(b, err)

	var outcomes []ledger.Imported
	for _, result := range results {
		outcomes = append(outcomes, result.Outcome)
	}
	return outcomes
}

func TestImportedDocumentsKeepNameAndAccounts(t *testing.T) {
	t.Parallel()
	now := time.Now()
	order := importedOrder(0, now.Add(-2*time.Hour))
	change := importedOrder(1, now.Add(-time.Hour))
	bare := func(r ledger.Registration) ledger.Registration {
		r.Document.Name = ""
		r.Document.Accounts = ""
		return r
	}
	renamed := order
	renamed.Document.Name = "copy.edi"

	inOrder := []string{"row order0.edi accounts-0", "event order1.edi accounts-1"}
	reversed := []string{"row order1.edi accounts-1", "event order0.edi accounts-0", "event order1.edi accounts-1"}
	for name, c := range map[string]struct {
		files []ledger.Registration
		want  []string
	}{
		"in order":                     {[]ledger.Registration{order, change}, inOrder},
		"the change first":             {[]ledger.Registration{change, order}, reversed},
		"a copy under another name":    {[]ledger.Registration{order, change, renamed}, inOrder},
		"repeated after release 0.7.0": {[]ledger.Registration{bare(order), bare(change), order, change}, inOrder},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			for _, file := range c.files {
				b.importFiles(file)
			}

			require.ElementsMatch(t, c.want, b.foundByFileName())
		})
	}
}

// foundByFileName searches for the names of importedOrder, and describes each row and event.
func (b *bundle) foundByFileName() []string {
	b.Helper()
	pattern := &ledger.KeyPattern{Regexp: regexp.MustCompile(`order\d\.edi`), Contains: ".edi"}

	var found []string
	for _, row := range b.registrations(ledger.RegistrationsQuery{Pattern: pattern, Thorough: true}).Items {
		found = append(found, "row "+row.SourceName+" "+row.Accounts)
	}

	events, err := b.l.RecordEvents(b.Context(), &ledger.RecordEventsQuery{Tenants: tenants{"t1"}, Pattern: pattern})
	require.NoError(b, err)
	for _, event := range events.Items {
		found = append(found, "event "+event.SourceName+" "+event.Accounts)
	}
	return found
}
