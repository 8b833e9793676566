package integration

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

//suite:full
func TestDoctorNamesRepeatsThatEachOpenAnItem(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1, Flows: `- {match: "acme:reports", window: 10m, window_clock: record, purge_after: 1s}`})
	var records []*kgo.Record
	for n := range 50 {
		r := b.report(n/2, 0, time.Now().Add(-time.Hour))
		r.Value = fmt.Appendf(nil, `{"sentAt":"2026-11-02T09:30:%02dZ"}`, n)
		records = append(records, r)
	}
	b.copyIn(t, records, false)
	b.start(t, 0, oneSession)
	b.awaitSQL(t, `select count(*) = 25 from dedup_event where seen_at < now() - interval '1s'`)
	said := b.try(t, nil, "doctor").stdout
	require.Regexp(t, `warn +rules .*acme:reports.*review item.*25 changed copies differ.*/sentAt`, said)
	require.Regexp(t, `warn +growth .*purge.*acme:reports.*25`, said)
	require.Regexp(t, `repair: .*hash_ignore: \[.?/sentAt.*dedup config activate`, said)
	require.NotContains(t, said, "on_drift")
}
