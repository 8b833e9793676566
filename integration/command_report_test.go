package integration

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/topics"
)

//suite:full
func TestHeldRecordsAndTheReportAgree(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true}), true)
	o.f = o.start(t, 0)
	o.feed(t, keyed("acme:x", "1", []byte("a")), keyed("acme:y", "1", []byte("a")), keyed("beta:x", "1", []byte("a")))
	o.feed(t, keyed("acme:x", "1", []byte("a")))

	judged, _ := topics.Last(o.committed(t, o.duplicates)[0].Headers, topics.HeaderJudgedAt)
	at, err := time.Parse(topics.TimeLayout, string(judged))
	require.NoError(t, err)
	require.Equal(t, 1, ask[int](t, o.bundle, "select count(*) from dedup_event where seen_at = $1", at))

	r := o.try(t, []string{"DEDUP_SERVER=" + o.f.url}, "report", "--by", "tenant", "-o", "json")
	var page client.CountsPage
	require.NoError(t, json.Unmarshal([]byte(r.stdout), &page), r.stderr)
	require.Len(t, page.Items, 2)
	acme := page.Items[0]
	require.Equal(t, "acme:*", acme.Scope)
	require.Equal(t, []int64{3, 2, 1, 2}, []int64{acme.In.Count, acme.Outcomes.Delivered, acme.Outcomes.Resends, acme.Clean.Total})
}
