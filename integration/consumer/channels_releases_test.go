//go:build tools && releases

package consumer

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/invariants"
	"dedupledger/integration/program"
	"dedupledger/internal/dev/released"
	"dedupledger/internal/dev/rig"
)

// Release 0.5.0 pays again on another channel and after 75 days, and calls a clerk after a counter's reset.
func TestTheOracleFindsTheFaultsOfRelease050(t *testing.T) {
	t.Parallel()
	path, err := released.V050.Program(t.Context())
	require.NoError(t, err)
	found := copiesGoneWrong(t, path)
	for _, kind := range []string{"channel", "reminder", "counter held"} {
		require.NotEmpty(t, found[kind], kind)
		t.Logf("%d like this: %s", len(found[kind]), found[kind][0])
	}
}

// mover sends documents whose lives span the moves of a hub.
type mover struct {
	*channelHub
	partner
	versions []int // the last one of each document
}

// record returns a document's last version in a new envelope. Every third is a payment, and one flow is no channel.
func (m *mover) record(n, channel int) *kgo.Record {
	flow, write := channels[(n+channel)%len(channels)], []writer{payment, purchaseOrders, ordersAndChanges}[n%3]
	if n%5 == 0 {
		flow = "hub:edi"
	}
	e := envelope{control: m.nextControl(), minute: m.nextMinute()}
	return &kgo.Record{Topic: m.documents, Key: []byte(flow), Value: write(fmt.Sprint("D", n+1), purpose(min(m.versions[n], 1)), 20+m.versions[n], e)}
}

// round resends each of the last documents, changes it if it is an order, and adds some. Channel 0 is a document's own.
func (m *mover) round(last, added, channel int) (records []*kgo.Record) {
	for n := max(0, len(m.versions)-last); n < len(m.versions); n++ {
		if records = append(records, m.record(n, channel)); n%3 > 0 {
			m.versions[n]++
			records = append(records, m.record(n, 2*channel))
		}
	}
	for range added {
		m.versions = append(m.versions, 0)
		records = append(records, m.record(len(m.versions)-1, 0))
	}
	return records
}

// move activates a program's rules while records keep coming, and replaces the filter.
func (m *mover) move(t *testing.T, old *rig.Process, to rig.Program) *rig.Process {
	t.Helper()
	next, producer, activated := runFilter(t, to), bed.Kafka(t), make(chan error, 1)
	go func() {
		_, err := to.Command(t.Context(), "config", "activate", "--reason", "the preset")
		activated <- err
	}()
	for n := 0; n < 100 && len(activated) == 0; n++ {
		records := m.round(3, 1, 0)
		require.NoError(t, producer.ProduceSync(t.Context(), records...).FirstErr())
		m.sent += len(records)
	}
	require.NoError(t, <-activated)
	require.NoError(t, old.Terminate(t.Context()))
	return next
}

func TestAHubOfRelease050MovesToThePresetAndBack(t *testing.T) {
	t.Parallel()
	old, err := released.V050.Program(t.Context())
	require.NoError(t, err)
	path, err := program.Path()
	require.NoError(t, err)
	const all = 1000
	m := &mover{channelHub: newChannelHub(t, old)}
	filter := runFilter(t, m.with(old))
	m.pass(t, append(m.round(0, 30, 0), m.round(all, 0, 0)...)...)
	require.NoError(t, filter.Terminate(t.Context()))
	require.NoError(t, m.with(path).Migrate(t.Context(), m.owner))
	filter = runFilter(t, m.with(path))
	m.pass(t, m.round(all, 0, 0)...)

	filter = m.move(t, filter, m.with(path, withPreset))
	m.pass(t, append(m.round(all, 30, 1), m.round(all, 0, 2)...)...)
	require.NoError(t, filter.Terminate(t.Context()))
	m.exec(t, `truncate dedup_ledger, dedup_sighting, dedup_pack; delete from dedup_position`) // recovery must bring back each version
	filter = runFilter(t, m.with(path, withPreset))
	m.pass(t, m.round(all, 0, 1)...)

	m.move(t, filter, m.with(path))
	m.requireEachVersionOnce(t, m.pass(t, m.round(all, 0, 0)...))
}

func TestVersionsUnderThePresetGoOnAcrossAnUpgrade(t *testing.T) {
	t.Parallel()
	old, err := released.V060.Program(t.Context())
	require.NoError(t, err)
	path, err := program.Path()
	require.NoError(t, err)
	m := &mover{channelHub: newChannelHub(t, old)}
	var clean []*kgo.Record
	for channel, binary := range []string{old, path} {
		require.NoError(t, m.with(binary).Migrate(t.Context(), m.owner))
		filter := runFilter(t, m.with(binary, withPreset))
		m.pass(t, m.round(len(m.versions), 15, channel)...)
		clean = m.pass(t, m.round(len(m.versions), 0, channel+1)...)
		require.NoError(t, filter.Terminate(t.Context()))
	}
	m.requireEachVersionOnce(t, clean)
}

func (m *mover) requireEachVersionOnce(t *testing.T, clean []*kgo.Record) {
	t.Helper()
	next, firstID := map[string]int{}, map[string]string{}
	for _, r := range clean {
		one := state{}
		book(one, r)
		for id, value := range one {
			require.Equal(t, 20+next[id], value, "%s: each version comes once, in order", id)
			require.Equal(t, firstID[id], invariants.Header(r, "dedup-version-of"), id)
			if next[id]++; next[id] == 1 {
				firstID[id] = invariants.Header(r, "dedup-id")
			}
		}
	}
	for n, last := range m.versions {
		require.Equal(t, last+1, next[fmt.Sprint("D", n+1)], "document %d", n+1)
	}
	t.Logf("%d records of %d documents, %d in clean", m.sent, len(m.versions), len(clean))
}
