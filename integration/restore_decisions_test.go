package integration

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/devservices"
)

func operateOnOwnPostgres(t *testing.T, s setup) (*operated, *devservices.Postgres) {
	t.Helper()
	s.Unprepared = true
	b, pg := bundleOnOwnPostgres(t, s)
	o := operate(t, b, true)
	o.f = o.start(t, 0, oneSession)
	return o, pg
}

// verdictsOf sends messages and returns their verdicts.
func (b *bundle) verdictsOf(t *testing.T, messages ...message) (verdicts []string) {
	t.Helper()
	before := len(b.books())
	b.produce(t, messages...)
	b.awaitDrained(t)
	outputs := map[place]string{}
	for _, out := range b.observeOnly(t).Outputs {
		outputs[out.Origin] = out.Status()
	}
	for _, s := range b.books()[before:] {
		verdicts = append(verdicts, outputs[s.Place])
	}
	return verdicts
}

func (o *operated) erase(t *testing.T, tenant string) result {
	t.Helper()
	r := o.try(t, []string{"DEDUP_POSTGRES_URL=" + o.db.OwnerURL}, "tenant", "erase", tenant, "--live", "--reason", "contract ended")
	require.Zero(t, r.code, r.stderr)
	return r
}

func (b *bundle) rowsOf(t *testing.T, tenant string) int64 {
	t.Helper()
	return b.sumOf(t, `select count(*) from (select scope from dedup_ledger union all select scope from dedup_sighting
		union all select scope from dedup_hour) x where scope like $1 || ':%'`, tenant)
}

// forRestores runs a test with a filter that outlives the restore and with one that starts after it.
func forRestores(t *testing.T, s setup, test func(t *testing.T, o *operated, backUp func() (restore func()))) {
	t.Helper()
	for name, restart := range map[string]bool{"under a running filter": false, "before a start": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o, pg := operateOnOwnPostgres(t, s)
			test(t, o, func() func() {
				backup := o.copyData(t, pg)
				return func() {
					if restart {
						o.f.term(t)
					}
					o.putBack(t, pg, backup)
					if restart {
						o.f = o.start(t, 0, oneSession)
					}
				}
			})
		})
	}
}

// The backup has one of the reopened rows. The others are recovered, in either order of
// the partitions.
func TestRestoreKeepsAReopen(t *testing.T) {
	t.Parallel()
	forRestores(t, setup{Partitions: 2}, func(t *testing.T, o *operated, backUp func() func()) {
		copyOf := func(partition int, key, text string) message {
			return in(partition, keyed("acme:rest", key, []byte(text)))[0]
		}
		o.verdictsOf(t, copyOf(0, "saved", "old"))
		restore := backUp()
		o.verdictsOf(t, copyOf(0, "a", "old"), copyOf(1, "b", "old"), copyOf(0, "awaited", "old"))
		for _, key := range []string{"a", "b", "awaited", "saved"} {
			actDone[client.Reopening](t, o, "reopen", "acme:rest", key)
		}
		again := []message{copyOf(1, "a", "new"), copyOf(0, "b", "new")}
		require.Equal(t, []string{"NEW", "NEW"}, o.verdictsOf(t, again...))
		restore()
		again = append(again, copyOf(0, "awaited", "old"), copyOf(1, "saved", "old"))
		require.Equal(t, []string{"SEEN", "SEEN", "NEW", "NEW"}, o.verdictsOf(t, again...))
		o.refused(t, "already reopened", "reopen", "acme:rest", "a")
	})
}
