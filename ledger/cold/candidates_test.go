package cold_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/docalias"
	"dedupledger/ledger"
)

func TestAPrefixIndexChangesNoVerdict(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s, now := b.session(1, 0), time.Now().UTC()
	// As stored, and as resent.
	keys := [][2]string{
		{"document:A/B/INVOIC/%d/2026/9@41", "document:A/B/INVOIC/%d/2026/9"},
		{"document:A/B/ORDERS/%d//any/test", "document:A/B/ORDERS/%d//any@41/test"},
		{"document:A/B/set:2/%d:x/hash", "document:A/B/set:2/%d:x/hash"},
		{"document:%d", "document:%d"},
		{"inv:vat:DE1/RE/%d", "inv:vat:DE1/RE/%d"},
		{"hdr:%d", "hdr:%d"},
	}
	send := func(number, form int, want string) {
		var all []rec
		for i, k := range keys {
			all = append(all, rec{offset: s.d.Offset + int64(i), key: fmt.Sprintf(k[form], number), window: 180 * 24 * time.Hour, doc: ledger.Document{Kind: docalias.Original}})
		}
		for i, verdict := range s.run(all...) {
			require.Contains(t, verdict, want, all[i].key)
		}
	}
	var months []string
	for m := range 4 {
		month := time.Date(now.Year(), now.Month()-time.Month(3-m), 1, 0, 0, 0, 0, time.UTC)
		months = append(months, month.Format("dedup_ledger_2006_01"))
		b.exec(`select dedup_month($1)`, month)
		b.setClock(month)
		send(m, 0, "NEW")
	}
	b.setClock(now)
	var steps []string
	for _, month := range slices.Backward(months) {
		steps = append(steps, fmt.Sprintf("create index concurrently %[1]s_prefix on %[1]s (scope, key)", month))
	}
	steps = append(steps, "update pg_index set indisvalid = false where indexrelid = '"+months[2]+"_prefix'::regclass", "drop index "+months[1]+"_prefix")
	for n, step := range steps {
		b.exec(step)
		for m := range months {
			send(m, 1, "SEEN")
		}
		send(10+n, 0, "NEW")
	}
	b.rowsRead(func() {}) // waits for the servers' counts
	require.NotEqual(t, "0", b.one(`select pg_stat_get_numscans($1::regclass)`, months[0]+"_prefix"))
}
