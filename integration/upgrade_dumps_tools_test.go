//go:build tools

package integration

import (
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/released"
)

// The offsets of the raw records in every dump. writeHistory sends them.
const (
	dumpedFirst = iota
	dumpedResend
	dumpedReleased // a changed copy; 0.1.0 could not release it
	dumpedOpen     // another one
	dumpedOrder
	dumpedOpenOrder
	dumpedDeadLetter
	dumpedUnderReplacedRules
	dumpedUnderActiveRules
	dumpedRecords
)

// The key that every release has registered through its API.
const dumpedAPIScope, dumpedAPIKey = "acme:as4", "through-the-api"

func TestTheDumpOfEachReleaseOpens(t *testing.T) {
	t.Parallel()
	schema := schemaOfANewLedger(t)
	for _, r := range released.All() {
		t.Run(r.Version, func(t *testing.T) {
			t.Parallel()
			requireDumpOpens(t, r, dumpPath(r), schema)
		})
	}
}

func requireDumpOpens(t *testing.T, r released.Release, path string, schema []string) {
	t.Helper()
	o := loadDump(t, readDump(t, path))
	require.Equal(t, r.Schema, o.schemaVersion(t))
	raw := o.committed(t, o.raw[0])
	require.Len(t, raw, dumpedRecords)
	delivered := o.cleanValues(t)

	o.upgrade(t)
	require.Equal(t, schema, o.dumpSchema(t))

	t.Log("the filter goes on at the release's position, and holds every resend")
	o.f = o.start(t, 0, oneSession)
	o.sendRaw(t, raw...)
	o.f.requireOffsetsAccepted(t)
	require.Equal(t, delivered, o.cleanValues(t))
	require.Len(t, o.committed(t, o.deadLetter), 2, "the dead letter and its resend")
	require.Equal(t, "SEEN 1", o.f.check(t, "", dumpedAPIScope, dumpedAPIKey, shaOne).verdict())

	t.Log("open items can be released, and a release is not repeated")
	address := func(offset int) string { return fmt.Sprintf("%s/0/%d", o.raw[0], offset) }
	require.Subset(t, o.openItems(t), []string{address(dumpedOpen), address(dumpedOpenOrder), address(dumpedDeadLetter)})
	require.Equal(t, r != released.V010, o.resent(t, "release", address(dumpedReleased)).Repeated)
	o.resent(t, "release", address(dumpedOpen), address(dumpedOpenOrder))

	t.Log("the activated rules find the key")
	const newKey, knownKey = `{"id":2,"ref":"c"}`, `{"id":3,"ref":"b"}`
	o.sendRaw(t, event("acme:json", newKey), event("acme:json", knownKey))

	want := []string{newKey}
	for offset, record := range raw {
		if offset != dumpedResend && offset != dumpedDeadLetter {
			want = append(want, string(record.Value))
		}
	}
	var clean []string
	for _, record := range o.committed(t, o.clean[0]) {
		clean = append(clean, string(record.Value))
	}
	require.ElementsMatch(t, want, clean)
}

// sendRaw sends copies of records, and waits for their outputs.
func (o *operated) sendRaw(t *testing.T, records ...*kgo.Record) {
	t.Helper()
	var copies []*kgo.Record
	for _, r := range records {
		copies = append(copies, &kgo.Record{Topic: o.raw[0], Key: r.Key, Value: r.Value, Headers: r.Headers})
	}
	require.NoError(t, o.client.ProduceSync(t.Context(), copies...).FirstErr())
	o.awaitDrained(t)
}

func schemaOfANewLedger(t *testing.T) []string {
	t.Helper()
	b := newBundle(t, setup{Unprepared: true})
	b.migrate(t)
	b.createRecentMonths(t)
	return b.dumpSchema(t)
}

// dumpSchema maintains the months, which is the last step of an upgrade, and returns the
// schema's statements, with privileges and comments, in sorted order.
func (b *bundle) dumpSchema(t *testing.T) []string {
	t.Helper()
	b.command(t, []string{"DEDUP_POSTGRES_URL=" + b.db.OwnerURL}, "months", "ensure")
	schema := b.pgDump(t, "--schema-only")
	require.Contains(t, schema, "CREATE FUNCTION public.dedup_register(")

	// The name of a month's index depends on whether the month or the index came first.
	schema = regexp.MustCompile(`(dedup_[a-z]+_\d{4}_\d\d)_\w+`).ReplaceAllString(schema, "${1}_index")
	// After pg_restore, PostgreSQL prints the casts in `x IN (a, b)` differently.
	casts := strings.NewReplacer("::character varying", "", "::text[]", "", "::text", "", "(", "", ")", "")
	schema = regexp.MustCompile(`(?m)^.*ARRAY\[\(?'.*character varying.*`).ReplaceAllStringFunc(schema, casts.Replace)

	return slices.Sorted(strings.SplitSeq(schema, "\n\n\n"))
}

func (b *bundle) pgDump(t *testing.T, flags ...string) string {
	t.Helper()
	dump := exec.CommandContext(t.Context(), "pg_dump", append(flags, b.db.AdminURL)...)
	dump.Env = append(dump.Environ(), "PGTZ=UTC")
	dump.Stderr = t.Output()
	text, err := dump.Output()
	require.NoError(t, err)

	// The first has a random key, and servers before PostgreSQL 17 refuse the second.
	unwanted := regexp.MustCompile(`(?m)^(\\(un)?restrict|SET transaction_timeout) .*`)
	return unwanted.ReplaceAllString(string(text), "")
}
