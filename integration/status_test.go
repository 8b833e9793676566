package integration

import (
	"encoding/json"
	"net/url"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/integration/proxy"
)

// awaitStatus returns the first status that has a finding of this area and level.
func (f *filter) awaitStatus(t *testing.T, area, level string) (s client.Findings) {
	t.Helper()
	var body string
	f.await(t, readyWithin, func() string { return area + " is not " + level + ": " + body }, func() bool {
		s = client.Findings{}
		_, body, _ = f.get(t.Context(), "/v1/status")
		return json.Unmarshal([]byte(body), &s) == nil && slices.ContainsFunc(s.Items, func(x client.Finding) bool { return x.Area == area && x.Level == level })
	})
	return s
}

// TestStatusDescribesTheInstallation asks `dedup serve`, which filters nothing itself.
func TestStatusDescribesTheInstallation(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1})
	database, err := url.Parse(b.db.AppURL)
	require.NoError(t, err)
	link, err := proxy.Listen("127.0.0.1:0")
	require.NoError(t, err)
	link.Serve(database.Host, func() (requests, responses proxy.Pipe) { return proxy.Copy, proxy.Copy })
	cut := sync.OnceFunc(link.Close)
	t.Cleanup(cut)
	database.Host = link.Addr()
	server := b.serve(t, "DEDUP_KAFKA_BROKERS="+b.entry(), "DEDUP_POSTGRES_URL="+database.String())

	// Aborted records and markers are no backlog, although no consumer commits past them.
	f := b.start(t, 0)
	b.produceTransaction(t, true, order("acme:edifact", "1", 5))
	b.produceTransaction(t, false, order("acme:edifact", "2", 5), order("acme:edifact", "3", 5))
	b.awaitOutputs(t)
	s := server.awaitStatus(t, "Filters", client.LevelOK)
	require.Len(t, s.Group.Members, 2)
	require.Equal(t, []client.TopicLag{{Topic: b.raw[0]}}, s.Lag)
	require.Contains(t, b.command(t, []string{"DEDUP_SERVER=" + server.url}, "status"), "No record is waiting")

	b.leave(t, f)
	f.term(t)
	waiting := slices.Repeat([]message{order("acme:edifact", "4", 5)}, 50)
	waiting[0].Time = time.Now().Add(-2 * time.Hour)
	b.produce(t, waiting...)
	cut()
	server.awaitStatus(t, "PostgreSQL", client.LevelFail)
	server.awaitStatus(t, "Lag", client.LevelWarn)
	s = server.awaitStatus(t, "Filters", client.LevelFail)
	require.Empty(t, s.Group.Members)
	require.Equal(t, []any{int64(50), b.raw[0] + "/0/5"}, []any{s.Lag[0].Offsets, s.Lag[0].Oldest})
	require.GreaterOrEqual(t, s.Lag[0].OldestSeconds, 7199.0)
	r := b.try(t, []string{"DEDUP_SERVER=" + server.url}, "status")
	require.Equal(t, 1, r.code)
	require.Contains(t, r.stdout, "No filter is running")
}
