package processor

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// restarted is a ledger whose positions a test marks in sync.
type restarted struct {
	Positions
	server string
	rows   []ledger.PartitionState
	inSync map[ledger.Partition]bool
}

func (r *restarted) Server(context.Context) (string, error) { return r.server, nil }

func (r *restarted) PartitionStates(context.Context) ([]ledger.PartitionState, error) {
	return slices.Clone(r.rows), nil
}

func (r *restarted) PositionsInSync(context.Context) (string, map[ledger.Partition]bool, error) {
	return r.server, maps.Clone(r.inSync), nil
}

// staleLedger returns a detector whose ledger has one position of the raw topic, which is not in sync.
func staleLedger(t *testing.T) (*lossDetector, *restarted) {
	t.Helper()
	b := setup(t)
	listed, err := b.adm.ListTopics(t.Context(), rawTopic)
	require.NoError(t, err)
	cfg := b.config()
	l := &restarted{server: "first", inSync: map[ledger.Partition]bool{}, rows: []ledger.PartitionState{{
		Partition: ledger.Partition{Topic: ledger.TopicID(listed[rawTopic].ID)}, Topic: rawTopic, Group: cfg.Group,
	}}}
	cfg.Ledger.Positions = l
	return newSession(&env{cfg: &cfg, proc: &Processor{}, kafka: &client{adm: b.adm}, log: slog.New(slog.DiscardHandler)}).losses, l
}

// mustWait reports whether a record of another partition has to wait.
func mustWait(t *testing.T, ld *lossDetector) bool {
	t.Helper()
	var b batch
	b.reset(1)
	it := b.add(&part{}, nil)
	it.reg.Keys, ld.stale.checked = []ledger.Key{{Scope: "acme:as2", Key: "k"}}, time.Time{}
	if err := ld.checkStale(t.Context(), &b); it.part.wait != nil {
		require.ErrorIs(t, err, errAwaitsRecovery)
	} else {
		require.NoError(t, err)
	}
	return it.part.wait != nil
}

func TestARecordWaitsForStalePartitionsOnEachServer(t *testing.T) {
	t.Parallel()
	ld, l := staleLedger(t)
	require.True(t, mustWait(t, ld))
	l.inSync[l.rows[0].Partition] = true
	require.False(t, mustWait(t, ld))
	require.NoError(t, ld.checkAnswerServer(&ledger.Answer{Server: "first"}))

	l.server, l.inSync = "second", nil
	require.ErrorIs(t, ld.checkAnswerServer(&ledger.Answer{Server: "second"}), errAwaitsRecovery)
	require.True(t, mustWait(t, ld))
}

func TestARecordWaitsOnlyForWhatSomebodyRecovers(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(*ledger.PartitionState)
		waits  bool
	}{
		"a deleted topic":            {func(row *ledger.PartitionState) { row.Partition.Topic = ledger.TopicID{9} }, true},
		"a topic of another process": {func(row *ledger.PartitionState) { row.Topic = "orders" }, true},
		"another group":              {func(row *ledger.PartitionState) { row.Group = "other" }, true},
		"another group, and it is stuck": {func(row *ledger.PartitionState) {
			row.Group = "other"
			row.Blocked = blockedTopics
		}, false},
	} {
		ld, l := staleLedger(t)
		c.change(&l.rows[0])
		require.Equal(t, c.waits, mustWait(t, ld), name)
	}
}

func TestWhichScopesAStalePartitionMayFeed(t *testing.T) {
	t.Parallel()
	as2, sftp := topics.Scope{Tenant: "acme", Flow: "as2"}, topics.Scope{Tenant: "acme", Flow: "sftp"}
	for name, c := range map[string]struct {
		stale stalePartition
		feeds bool
	}{
		"records name their scope": {stalePartition{}, true},
		"another tenant's topic":   {stalePartition{route: topics.Route{Tenant: "beta"}}, false},
		"the topic of this scope":  {stalePartition{route: topics.Route{Scope: as2}}, true},
		"that of another scope":    {stalePartition{route: topics.Route{Scope: sftp}}, false},
		"a scan found this scope":  {stalePartition{fed: map[string]scopesFound{"acme": {as2: true}}}, true},
		"a scan found another":     {stalePartition{fed: map[string]scopesFound{"acme": {sftp: true}}}, false},
	} {
		require.Equal(t, c.feeds, c.stale.mayFeed(byHeader(0), ledger.Key{Scope: "acme:as2", Key: "k"}), name)
	}
}
