package acl_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/acl"
)

// The page and the table say the same.
func TestDocumentedCommands(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../../docs/operator/permissions.md")
	require.NoError(t, err)
	raw := acl.Prefix("raw-ingest.")
	outputs := []acl.Name{acl.Prefix("clean."), acl.Named("duplicates"), acl.Named("dead-letter")}
	intake, operator := acl.Prefix("intake."), acl.Named("dedup-operator")
	items := acl.Named("dedup-operator-items")
	splitGroup := acl.Member("dedup-ledger-split")[:1] // the filter's prefix covers its transactional IDs
	receipts := acl.Output(operator)[:2]               // Read and Write
	samples := acl.Tail([]acl.Name{raw})
	for _, c := range []struct {
		who    string
		rights acl.List
	}{
		{"User:dedup", slices.Concat(acl.Filter([]acl.Name{raw}, outputs, "dedup-ledger"), receipts, acl.Items(items))},
		{"User:dedup", slices.Concat(acl.Split(intake, raw), splitGroup)},
		{"User:dedup-topics", slices.Concat(acl.Ensure([]acl.Name{raw}), samples, acl.Ensure(append(outputs, intake, operator, items)))},
	} {
		block := "```sh\n"
		for _, line := range (acl.Principal{Name: c.who, Bootstrap: "kafka:9092"}).Commands(c.rights) {
			block += line + "\n"
		}
		require.Contains(t, string(page), block+"```\n")
	}
}

// Each row of a command has the operations of its table, in their order.
func TestDocumentedRows(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../../docs/operator/permissions.md")
	require.NoError(t, err)
	one := []acl.Name{acl.Named("duplicates")}
	for row, rights := range map[string]acl.List{
		"| `dedup topics ensure`, `dedup config activate` | every topic it may make | %s |":                              acl.Ensure(one),
		"| `dedup topics check` | every topic it looks for, missing ones too | %s |":                                     acl.Check(one),
		"| `dedup doctor` | those of the filter; topics `raw-ingest.*` | %s |":                                           acl.Doctor(one),
		"| `dedup serve` | topics `raw-ingest.*`, `clean.*`, `duplicates`, `dead-letter`, `dedup-operator-items` | %s |": acl.Serve(one),
		"| `dedup topics tail` | the topics it shows | %s |":                                                             acl.Tail(one),
	} {
		var operations []string
		for _, r := range rights {
			operations = append(operations, string(r.Operation))
		}
		require.Contains(t, string(page), "\n"+fmt.Sprintf(row, strings.Join(operations, ", ")))
	}
}
